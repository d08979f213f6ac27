package auth

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"syscall"

	"hearsay/node/io/atomicfile"
	"hearsay/node/io/bounded"
	"hearsay/node/security/secret"
)

type hash [sha256.Size]byte

func hashOf(text string) hash { return sha256.Sum256([]byte(text)) }

// A File is the content of a token file, which is stored as JSON.
type File struct {
	Tokens []Token `json:"tokens"`
}

// Parse decodes and validates a token file. It rejects unknown and repeated fields, because a
// misspelled or second "namespaces" could otherwise grant access to all namespaces.
func Parse(text []byte) (f File, err error) {
	if secret.In(string(text)) { // errors, listings and logs quote the fields
		return File{}, errors.New("not a token file: it contains a secret, but must have only the hashes of secrets")
	}
	if err := json.Unmarshal(text, &f, json.RejectUnknownMembers(true)); err != nil {
		line := func(offset int64) int { return 1 + bytes.Count(text[:offset], []byte("\n")) }
		if e, ok := errors.AsType[*jsontext.SyntacticError](err); ok {
			err = fmt.Errorf("line %d: %w", line(e.ByteOffset), e.Err)
		} else if e, ok := errors.AsType[*json.SemanticError](err); ok && errors.Is(err, json.ErrUnknownName) {
			err = fmt.Errorf("line %d: unknown field %q; a token has name, sha256, scopes and namespaces, in lower case",
				line(e.ByteOffset), e.JSONPointer.LastToken())
		}
		return File{}, fmt.Errorf(`not a token file of the form {"tokens": [...]}: %w`, err)
	}
	if f.Tokens == nil {
		return File{}, errors.New(`not a token file: it must be a single object of the form {"tokens": [...]}`)
	}
	_, err = f.index()
	return f, err
}

// index returns the tokens by hash, or an error if one of them is invalid.
func (f File) index() (map[hash]*Token, error) {
	byHash := make(map[hash]*Token)
	names := make(map[string]bool)
	for _, t := range f.Tokens {
		switch h, err := t.validate(); {
		case err != nil:
			return nil, fmt.Errorf("token %q: %w", t.Name, err)
		case names[t.Name]:
			return nil, fmt.Errorf("there is already a token named %q; choose another name", t.Name)
		case byHash[h] != nil:
			return nil, fmt.Errorf("tokens %q and %q have the same secret", byHash[h].Name, t.Name)
		default:
			byHash[h] = &t
			names[t.Name] = true
		}
	}
	return byHash, nil
}

// Create adds t with the hash of a new secret, and returns the secret. It fails if t is invalid or
// its name is taken.
func (f *File) Create(t Token) (string, error) {
	if secret.In(t.Name) || slices.ContainsFunc(t.Namespaces, secret.In) { // Parse would refuse the file
		return "", errors.New("the name or a namespace contains a secret; give a name such as shop, and hearsay makes the token's secret")
	}
	text := secret.New(secret.TokenPrefix)
	h := hashOf(text)
	t.SHA256 = hex.EncodeToString(h[:])
	next := File{Tokens: append(slices.Clone(f.Tokens), t)}
	if _, err := next.index(); err != nil {
		return "", err
	}
	*f = next
	return text, nil
}

// ErrNoToken means that a file has no token with the given name.
var ErrNoToken = errors.New("no such token")

// Revoke removes the token with the given name, or returns ErrNoToken.
func (f *File) Revoke(name string) error {
	i := slices.IndexFunc(f.Tokens, func(t Token) bool { return t.Name == name })
	if i < 0 {
		return fmt.Errorf("%w: %q", ErrNoToken, name)
	}
	f.Tokens = slices.Delete(f.Tokens, i, i+1)
	return nil
}

// ReadFile reads and validates the token file at path.
func ReadFile(path string) (File, error) {
	text, err := bounded.ReadText(path, bounded.MaxConfig)
	if err != nil {
		return File{}, err
	}
	f, err := Parse(text)
	if err != nil {
		return File{}, fmt.Errorf("%s: %w", path, err)
	}
	return f, nil
}

// UpdateFile calls change with the content of the token file at path, which need not exist, and
// atomically replaces the file with the result. If change fails, the file stays as it was.
// Concurrent updates wait for each other, so that creating one token cannot undo the revocation of
// another.
func UpdateFile(path string, change func(*File) error) error {
	if target, err := filepath.EvalSymlinks(path); err == nil {
		path = target
	}
	dir, err := os.Open(filepath.Dir(path))
	if err != nil {
		return err
	}
	defer dir.Close() // releases the lock
	// The lock is on the directory, because the file itself gets replaced.
	if err := syscall.Flock(int(dir.Fd()), syscall.LOCK_EX); err != nil {
		return fmt.Errorf("lock %s: %w", dir.Name(), err)
	}
	f, err := ReadFile(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if err := change(&f); err != nil {
		return err
	}
	if err := f.replace(path); err != nil {
		return fmt.Errorf("write %s: %w", path, err)
	}
	return nil
}

// replace atomically replaces the file at path with f. It keeps the owner and the mode of an
// existing file, because a node that could no longer read the file would go on accepting revoked
// tokens. A new file is readable by everyone, since it contains no secrets.
func (f File) replace(path string) error {
	return atomicfile.Write(path, func(next *os.File) error {
		mode := fs.FileMode(0o644)
		if old, err := os.Stat(path); err == nil {
			mode = old.Mode().Perm()
			if err := atomicfile.KeepOwner(next, old); err != nil {
				return err
			}
		}
		return errors.Join(json.MarshalEncode(jsontext.NewEncoder(next, jsontext.WithIndent("  ")), f), next.Chmod(mode))
	})
}
