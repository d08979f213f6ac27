package migrate

// A part is sent as soon as it reaches one of these limits. wrangler sends as many keys.
const (
	partKeys  = 1000
	partBytes = 4 << 20
)

// inParts passes the items that read yields to send, in parts. send must not keep its argument.
func inParts[T any](read func(yield func(T) error) error, size func(T) int, send func([]T) error) error {
	var part []T
	bytes := 0
	flush := func() error {
		err := send(part)
		clear(part)
		part, bytes = part[:0], 0
		return err
	}
	err := read(func(item T) error {
		part = append(part, item)
		bytes += size(item)
		if len(part) < partKeys && bytes < partBytes {
			return nil
		}
		return flush()
	})
	if err != nil || len(part) == 0 {
		return err
	}
	return flush()
}
