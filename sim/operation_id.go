package sim

import (
	"cmp"
	"errors"
	"fmt"
	"strconv"
	"strings"
)

// An OperationID identifies one operation of one client. The random client that belongs to each
// machine has that machine's number, and the sessions are numbered after those. Ordinal counts the
// operations of one client.
type OperationID struct {
	Client  int
	Ordinal uint64
}

// Compare orders ids by client, then ordinal.
func (id OperationID) Compare(other OperationID) int {
	return cmp.Or(cmp.Compare(id.Client, other.Client), cmp.Compare(id.Ordinal, other.Ordinal))
}

// MarshalText returns id in the form client/ordinal.
func (id OperationID) MarshalText() ([]byte, error) {
	return fmt.Appendf(nil, "%d/%d", id.Client, id.Ordinal), nil
}

// UnmarshalText is the inverse of MarshalText.
func (id *OperationID) UnmarshalText(text []byte) error {
	before, after, _ := strings.Cut(string(text), "/")
	client, clientErr := strconv.Atoi(before)
	ordinal, ordinalErr := strconv.ParseUint(after, 10, 64)
	if clientErr != nil || ordinalErr != nil {
		return errors.New("want client/ordinal, for example 3/17")
	}
	*id = OperationID{Client: client, Ordinal: ordinal}
	return nil
}
