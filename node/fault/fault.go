package fault

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"time"
)

// A Fault is a [Spec] that affects some nodes for some time. In JSON and YAML it is a flat object
// with the name of the fault under "do":
//
//	{"do": "net.loss", "p": "5%", "from": ["us-east"], "to": ["eu-west"], "for": "1m"}
type Fault struct {
	// ID identifies the fault, for example to end it early. A node assigns an ID if it is empty.
	ID   string
	Spec Spec

	// At is when the fault begins, counted from the start of a run. The admin API begins a fault
	// immediately, so At must be zero there.
	At time.Duration
	// For is how long the fault lasts.
	For time.Duration
	// EndsIn is the remaining time of an active fault. Only responses of the admin API set it.
	EndsIn time.Duration

	// On, From, To and By contain names of nodes or regions. The [Target] of the fault's kind says
	// which of them apply. If only one of From and To is set, the other stands for all other nodes.
	On, From, To, By []string
	// Groups contains the sides of a partition, each as a list of nodes or regions.
	Groups [][]string
}

// Names returns all names of nodes and regions that f contains.
func (f Fault) Names() []string {
	return slices.Concat(f.On, f.From, f.To, f.By, slices.Concat(f.Groups...))
}

// ErrNeedsApplication is the reason why the simulator and real nodes refuse a fault whose
// [Kind.IsClient].
var ErrNeedsApplication = errors.New("this fault affects an application's requests, so it needs 'hearsay chaos run SCENARIO -- COMMAND'")

// Validate checks that the parameters of f are within their ranges, that its times are not
// negative, and that it selects nodes in the way that its kind requires.
func (f Fault) Validate() error {
	if f.Spec == nil || reflect.TypeOf(f.Spec) != reflect.TypeOf(Lookup(f.Spec.Kind().Name)) {
		return errors.New("the Spec of a fault must be a struct of package fault, such as fault.NetCut{}")
	}
	kind := f.Spec.Kind()
	hasLink := len(f.From)+len(f.To) > 0
	switch {
	case f.At < 0 || f.For < 0:
		return fmt.Errorf("%s: at is %v and for is %v, but neither may be negative", kind.Name, f.At, f.For)
	case kind.Target == Groups:
		return f.validateGroups()
	case len(f.Groups) > 0:
		return fmt.Errorf(`%s takes no "groups"; use net.partition`, kind.Name)
	case kind.Target == Links && hasLink && len(f.On) > 0:
		return fmt.Errorf(`%s: give either "on", or "from" and "to"`, kind.Name)
	case kind.Target != Links && (hasLink || len(f.On) == 0):
		return fmt.Errorf(`%s affects nodes, not links: list them in "on", and omit "from" and "to"`, kind.Name)
	case kind.Target == NodesBy && len(f.By) == 0:
		return fmt.Errorf(`%s needs "by", the nodes that carry it out`, kind.Name)
	case kind.Target != NodesBy && len(f.By) > 0:
		return fmt.Errorf(`%s takes no nodes in "by"`, kind.Name)
	}
	return checkRanges(f.Spec)
}

func (f Fault) validateGroups() error {
	name := f.Spec.Kind().Name
	if len(f.Groups) < 2 || len(f.nodeFields()) > 0 {
		return fmt.Errorf(`%s needs at least two "groups", and takes no other nodes`, name)
	}
	if slices.ContainsFunc(f.Groups, func(group []string) bool { return len(group) == 0 }) {
		return fmt.Errorf("%s has an empty group", name)
	}
	all := slices.Sorted(slices.Values(f.Names()))
	for i := 1; i < len(all); i++ {
		if all[i] == all[i-1] {
			return fmt.Errorf("%s names %q twice, but a node can be in only one group", name, all[i])
		}
	}
	return nil
}

// Where describes the nodes that f affects, such as "on a, b", "from a to b" or "between (a, b) and
// c".
func (f Fault) Where() string {
	var words []string
	for _, field := range f.nodeFields() {
		words = append(words, field.Name, strings.Join(field.Nodes.([]string), ", "))
	}
	word := "between"
	for _, group := range f.Groups {
		names := strings.Join(group, ", ")
		if len(group) > 1 {
			names = "(" + names + ")"
		}
		words = append(words, word, names)
		word = "and"
	}
	if words == nil {
		return "on all links"
	}
	return strings.Join(words, " ")
}

// String describes f in one line, such as "2s net.loss p=5% from a to b for 1s".
func (f Fault) String() string {
	return FormatDuration(f.At) + " " + f.Effect()
}

// Effect is like String, but leaves out when f begins.
func (f Fault) Effect() string {
	return fmt.Sprintf("%s %s for %s", Describe(f.Spec), f.Where(), FormatDuration(f.For))
}

// A Field is a key of an encoded fault with its value, which is either Text or Nodes.
type Field struct {
	Name  string
	Text  string
	Nodes any // a []string, or a [][]string for groups
}

// Fields returns the keys and values that encode f. [Decode] is the inverse.
func (f Fault) Fields() []Field {
	var fields []Field
	if f.ID != "" {
		fields = append(fields, Field{Name: "id", Text: f.ID})
	}
	if f.At != 0 {
		fields = append(fields, Field{Name: "at", Text: f.At.String()})
	}
	fields = append(fields, Field{Name: "for", Text: f.For.String()}, Field{Name: "do", Text: f.Spec.Kind().Name})
	fields = slices.Concat(fields, paramFields(f.Spec), f.nodeFields())
	if len(f.Groups) > 0 {
		fields = append(fields, Field{Name: "groups", Nodes: f.Groups})
	}
	if f.EndsIn != 0 {
		fields = append(fields, Field{Name: "ends_in", Text: f.EndsIn.String()})
	}
	return fields
}

func (f Fault) nodeFields() []Field {
	all := []Field{{Name: "on", Nodes: f.On}, {Name: "from", Nodes: f.From}, {Name: "to", Nodes: f.To}, {Name: "by", Nodes: f.By}}
	return slices.DeleteFunc(all, func(field Field) bool { return len(field.Nodes.([]string)) == 0 })
}

// Decode builds a fault from an object that a JSON or YAML library has decoded. It returns the
// errors of [New], and an error for a malformed time or list of nodes. It does not call
// [Fault.Validate].
func Decode(object map[string]any) (Fault, error) {
	var f Fault
	var name string
	texts := map[string]*string{"id": &f.ID, "do": &name}
	times := map[string]*time.Duration{"at": &f.At, "for": &f.For, "ends_in": &f.EndsIn}
	nodes := map[string]*[]string{"on": &f.On, "from": &f.From, "to": &f.To, "by": &f.By}
	params := map[string]string{}

	for _, key := range slices.Sorted(maps.Keys(object)) {
		text := fmt.Sprint(object[key])
		switch list, isList := object[key].([]any); {
		case object[key] == nil:
		case texts[key] != nil:
			*texts[key] = text
		case times[key] != nil:
			d, err := time.ParseDuration(text)
			if err != nil {
				return Fault{}, fmt.Errorf("%s is %q, want a duration like 30s", key, text)
			}
			*times[key] = d
		case nodes[key] != nil && isList:
			*nodes[key] = namesIn(list)
		case key == "groups" && isList:
			for _, group := range list {
				f.Groups = append(f.Groups, namesIn(group))
			}
		case key == "groups", nodes[key] != nil && key != "by": // by is also the name of a parameter
			return Fault{}, fmt.Errorf("%s is %q, want a list of nodes or regions", key, text)
		default:
			params[key] = text
		}
	}
	var err error
	f.Spec, err = New(name, params)
	return f, err
}

// namesIn converts a decoded list of names, or a single name, to strings.
func namesIn(value any) (names []string) {
	list, isList := value.([]any)
	if !isList {
		list = []any{value}
	}
	for _, item := range list {
		names = append(names, fmt.Sprint(item))
	}
	return names
}

// MarshalJSON implements json.Marshaler.
func (f Fault) MarshalJSON() ([]byte, error) {
	if f.Spec == nil {
		return nil, errors.New("the fault has no Spec")
	}
	object := map[string]any{}
	for _, field := range f.Fields() {
		object[field.Name] = field.Text
		if field.Nodes != nil {
			object[field.Name] = field.Nodes
		}
	}
	return json.Marshal(object)
}

// UnmarshalJSON implements json.Unmarshaler. A parameter may be a string, a number or a boolean.
func (f *Fault) UnmarshalJSON(data []byte) (err error) {
	var object map[string]any
	in := json.NewDecoder(bytes.NewReader(data))
	in.UseNumber()
	if err := in.Decode(&object); err != nil {
		return err
	}
	*f, err = Decode(object)
	return err
}
