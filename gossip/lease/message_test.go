package lease

import (
	"reflect"
	"testing"

	"hearsay/clock"
	"hearsay/store"
)

// Equal messages are sent as one, so Equal must not overlook a field.
func TestEqualComparesEveryField(t *testing.T) {
	var zero, m Message
	var check func(name string, v reflect.Value)
	check = func(name string, v reflect.Value) {
		switch v.Kind() {
		case reflect.Struct:
			for field, value := range v.Fields() {
				check(name+"."+field.Name, value)
			}
			return
		case reflect.Slice:
			v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		case reflect.String:
			v.SetString("a")
		case reflect.Bool:
			v.SetBool(true)
		default:
			v.SetUint(1)
		}
		if m.Equal(&zero) {
			t.Errorf("Equal does not compare %s", name)
		}
		if same := m; !m.Equal(&same) {
			t.Errorf("a message with %s set does not equal its copy", name)
		}
		v.SetZero()
	}
	check("Message", reflect.ValueOf(&m).Elem())
}

func TestIsHolderFollowsTheHolderSet(t *testing.T) {
	rand := func(string, uint64, uint64) uint64 { return 0 }
	g := New("a", DefaultConfig(), HardState{}, clock.Reading{}, rand)
	for i, nodes := range [][]store.NodeID{{"a", "b"}, {"b"}, {"a"}} {
		g.adoptHolders(HolderSet{ID: ID{Number: uint64(i + 1)}, Nodes: nodes})
		restarted := New("a", DefaultConfig(), g.hardState, clock.Reading{}, rand)
		if want := g.Holders().Has("a"); g.isHolder != want || restarted.isHolder != want {
			t.Errorf("in %v: isHolder = %v, and %v after a restart, want %v", nodes, g.isHolder, restarted.isHolder, want)
		}
	}
}
