package sim

import "fmt"

// The YAML library also has hooks that get bytes. Each call of those reads the whole document, so a
// plan with thousands of faults would take minutes.

// UnmarshalYAML reads the name of a kind.
func (k *FaultKind) UnmarshalYAML(decode func(any) error) error {
	var text string
	if err := decode(&text); err != nil {
		return err
	}
	kind, known := ParseFaultKind(text)
	if !known {
		return fmt.Errorf("unknown kind of fault %q", text)
	}
	*k = kind
	return nil
}

// UnmarshalYAML reads client/ordinal.
func (id *OperationID) UnmarshalYAML(decode func(any) error) error {
	var text string
	if err := decode(&text); err != nil {
		return err
	}
	if _, err := fmt.Sscanf(text, "%d/%d", &id.Client, &id.Ordinal); err != nil {
		return fmt.Errorf("operation %q: want client/ordinal, for example 3/17", text)
	}
	return nil
}
