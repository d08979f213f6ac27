// Package project reads a Worker's project as 'wrangler dev' does: its configuration, its
// secrets and its code.
package project

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/pelletier/go-toml/v2"
	"github.com/tailscale/hujson"
)

// A Project is one environment of a Worker. Fields with tags are those of wrangler's configuration.
type Project struct {
	Name               string            `json:"name"`
	Main               string            `json:"main"`
	CompatibilityDate  string            `json:"compatibility_date"`
	CompatibilityFlags []string          `json:"compatibility_flags"`
	Vars               map[string]any    `json:"vars"` // with the secrets
	KV                 []KV              `json:"kv_namespaces"`
	Assets             map[string]any    `json:"assets"`
	Define             map[string]string `json:"define"`
	Alias              map[string]string `json:"alias"`
	Tsconfig           string            `json:"tsconfig"`
	Rules              []rule            `json:"rules"`
	DurableObjects     struct {
		Bindings []DurableObject `json:"bindings"` // of this Worker's own classes
	} `json:"durable_objects"`
	Build struct {
		Command string `json:"command"`
	} `json:"build"`

	// Dir is the absolute path of the configuration's folder.
	Dir string `json:"-"`
	// Notes are sentences for the user. Each names a difference from 'wrangler dev'.
	Notes  []string `json:"-"`
	Bundle Bundle   `json:"-"`
}

// KV binds a namespace.
type KV struct {
	Binding   string `json:"binding"`
	ID        string `json:"id"`
	PreviewID string `json:"preview_id"`
}

// Namespace returns the title of the namespace in hearsay.
func (kv KV) Namespace() string { return cmp.Or(kv.PreviewID, kv.ID, kv.Binding) }

// A DurableObject binds a class.
type DurableObject struct {
	Name   string `json:"name"`
	Class  string `json:"class_name"`
	Script string `json:"script_name"`
}

// Find returns the absolute path of the configuration. The path is that file, its folder, or a
// folder below.
func Find(path string) (string, error) {
	path, err := filepath.Abs(path)
	if err != nil {
		return "", err
	}
	if info, err := os.Stat(path); err != nil || !info.IsDir() {
		return path, err
	}
	if file := FindAbove(path, "wrangler.json", "wrangler.jsonc", "wrangler.toml"); file != "" {
		return file, nil
	}
	return "", fmt.Errorf("%s has no wrangler.jsonc or wrangler.toml; go to the folder of your Worker, or name the file with --config", path)
}

// FindAbove returns the nearest path with one of the names, from the absolute dir upwards, or "".
func FindAbove(dir string, names ...string) string {
	for _, name := range names {
		if _, err := os.Stat(filepath.Join(dir, name)); err == nil {
			return filepath.Join(dir, name)
		}
	}
	if dir == filepath.Dir(dir) {
		return ""
	}
	return FindAbove(filepath.Dir(dir), names...)
}

// Load reads the configuration that Find returned, and bundles the code. The environment may be
// empty. Load adds the files that matter to watched, also if it fails.
func Load(file, env string, watched *Watcher) (*Project, error) {
	p := &Project{Dir: filepath.Dir(file), Vars: make(map[string]any)}
	watched.Add(file)
	if err := p.readConfig(file, env); err != nil {
		return nil, fmt.Errorf("%s: %w", filepath.Base(file), err)
	}
	if err := p.readSecrets(env, watched); err != nil {
		return nil, err
	}
	if err := p.readAssetRules(watched); err != nil {
		return nil, err
	}
	if err := p.bundle(watched); err != nil {
		return nil, err
	}
	return p, nil
}

// Path returns the absolute form of a path in the configuration.
func (p *Project) Path(name string) string {
	if filepath.IsAbs(name) {
		return name
	}
	return filepath.Join(p.Dir, name)
}

func (p *Project) note(format string, args ...any) {
	p.Notes = append(p.Notes, fmt.Sprintf(format, args...))
}

func (p *Project) readConfig(file, env string) error {
	config, err := parse(file)
	if err != nil {
		return err
	}
	if err := p.selectEnv(config, env); err != nil {
		return err
	}
	text, err := json.Marshal(config)
	if err == nil {
		err = json.Unmarshal(text, p)
	}
	if wrong, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
		return fmt.Errorf("%q has the wrong type: %s", wrong.Field, wrong.Value)
	}
	switch {
	case err != nil:
		return err
	case p.Main == "":
		return errors.New(`"main" is missing; set it to the Worker's entry point, such as "src/index.ts"`)
	case p.CompatibilityDate == "":
		return errors.New(`"compatibility_date" is missing; set it to a date, such as "2026-04-01"`)
	case slices.ContainsFunc(p.KV, func(kv KV) bool { return kv.Binding == "" }):
		return errors.New(`each entry of "kv_namespaces" needs a "binding"`)
	}
	for i, kv := range p.KV {
		if slices.ContainsFunc(p.KV[:i], func(earlier KV) bool { return earlier.Binding == kv.Binding }) {
			return fmt.Errorf(`"kv_namespaces" has the binding %q twice; rename or remove one`, kv.Binding)
		}
	}
	p.noteDifferences(config)
	return nil
}

func parse(file string) (config map[string]any, err error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	text = []byte(strings.TrimPrefix(string(text), "\ufeff") + "\n") // hujson wants a last comment to end
	if filepath.Ext(file) == ".toml" {
		err = toml.Unmarshal(text, &config)
		if at, ok := errors.AsType[*toml.DecodeError](err); ok {
			line, _ := at.Position()
			err = fmt.Errorf("line %d: %w", line, err)
		}
		return config, err
	}
	if text, err = hujson.Standardize(text); err != nil {
		return nil, errors.New(strings.TrimPrefix(err.Error(), "hujson: "))
	}
	err = json.Unmarshal(text, &config)
	maps.DeleteFunc(config, func(_ string, value any) bool { return value == nil })
	return config, err
}

// Environments returns the names in the configuration that Find finds, or none if it cannot be read.
func Environments(path string) []string {
	file, _ := Find(path)
	config, _ := parse(file)
	all, _ := config["env"].(map[string]any)
	return slices.Collect(maps.Keys(all))
}

// selectEnv puts the keys of an environment over the top level. As in wrangler, an environment
// inherits no variables and no bindings.
func (p *Project) selectEnv(config map[string]any, env string) error {
	all, _ := config["env"].(map[string]any)
	delete(config, "env")
	if env == "" {
		return nil
	}
	if len(all) == 0 {
		p.note("The configuration has no environments, so %q only selects the file of secrets.", env)
		return nil
	}
	own, ok := all[env].(map[string]any)
	if !ok {
		return fmt.Errorf("there is no environment %q, only %s", env, strings.Join(slices.Sorted(maps.Keys(all)), ", "))
	}
	maps.DeleteFunc(own, func(_ string, value any) bool { return value == nil })
	for _, key := range slices.Sorted(maps.Keys(config)) {
		inherited := key == "assets" || key != "vars" && key != "define" && bindingNames(key, config[key]) == nil
		if !inherited && own[key] == nil {
			p.note("The environment %s does not inherit %s, as in wrangler.", env, key)
			delete(config, key)
		}
	}
	if name, ok := config["name"].(string); ok {
		config["name"] = name + "-" + env
	}
	maps.Copy(config, own)
	return nil
}

// bindingNames finds the bindings under a key by their shape, so that it also finds future kinds.
func bindingNames(key string, value any) (names []string) {
	field := "binding"
	switch key {
	case "durable_objects", "logfwdr", "ratelimits", "send_email", "unsafe":
		field = "name"
	case "previews": // these count only in a deployment
		return nil
	}
	switch value := value.(type) {
	case []any:
		for _, v := range value {
			names = append(names, bindingNames(key, v)...)
		}
	case map[string]any:
		if name, ok := value[field].(string); ok {
			return []string{name}
		}
		for _, k := range slices.Sorted(maps.Keys(value)) {
			names = append(names, bindingNames(key, value[k])...)
		}
	}
	return names
}

func (p *Project) noteDifferences(config map[string]any) {
	for _, key := range slices.Sorted(maps.Keys(config)) {
		switch key {
		case "vars", "kv_namespaces", "assets", "durable_objects":
		case "site", "text_blobs", "data_blobs", "wasm_modules":
			p.note("The bindings of %s are undefined: hearsay does not serve them.", key)
		case "kv", "kv_namespace", "kv-namespaces", "kvNamespaces":
			p.note("The key %s is unknown. Did you mean kv_namespaces?", key)
		case "triggers":
			p.note("Cron triggers do not fire by themselves. A request to /cdn-cgi/handler/scheduled fires one.")
		default:
			for _, name := range bindingNames(key, config[key]) {
				p.note("env.%s is undefined: hearsay does not serve %s.", name, key)
			}
		}
	}
	p.DurableObjects.Bindings = slices.DeleteFunc(p.DurableObjects.Bindings, func(o DurableObject) bool {
		foreign := o.Script != "" && o.Script != p.Name
		if foreign {
			p.note("env.%s is undefined: its class belongs to another Worker, %s.", o.Name, o.Script)
		}
		return foreign
	})
	if p.Build.Command != "" {
		p.note("hearsay does not run the build command. Run it after each change: %s", p.Build.Command)
	}
	if len(p.KV) == 0 {
		p.note("The Worker has no kv_namespaces, so all regions behave alike.")
	}
}

// readSecrets takes one .dev.vars file, or else merges all .env files.
func (p *Project) readSecrets(env string, watched *Watcher) error {
	names := []string{".dev.vars", ".env", ".env.local"}
	if env != "" {
		names = []string{".dev.vars." + env, ".dev.vars", ".env", ".env.local", ".env." + env, ".env." + env + ".local"}
	}
	for _, name := range names {
		watched.Add(p.Path(name))
		text, err := os.ReadFile(p.Path(name))
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return err
		}
		maps.Copy(p.Vars, parseSecrets(string(text)))
		if strings.HasPrefix(name, ".dev.vars") {
			break
		}
	}
	return nil
}

// readAssetRules adds the special files of the assets to p.Assets, under workerd's names.
func (p *Project) readAssetRules(watched *Watcher) error {
	if p.Assets == nil {
		return nil
	}
	dir, _ := p.Assets["directory"].(string)
	if _, err := os.Stat(p.Path(dir)); err != nil || dir == "" {
		watched.Add(p.Path(dir))
		return fmt.Errorf("the directory of the assets is %q, which does not exist; build the project first", dir)
	}
	p.Assets["directory"] = p.Path(dir)
	for key, name := range map[string]string{"headers": "_headers", "redirects": "_redirects", "ignore": ".assetsignore"} {
		file := filepath.Join(p.Path(dir), name)
		watched.Add(file)
		if text, err := os.ReadFile(file); err == nil {
			p.Assets[key] = string(text)
		} else if !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return nil
}
