package certs_test

import (
	"bytes"
	"cmp"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"hearsay/node/security/certs"
)

func inHours(n time.Duration) time.Time { return time.Now().Add(n * time.Hour).Truncate(time.Second) }

// must returns v, for calls that fail only if the test is broken.
func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func read(path string) []byte { return must(os.ReadFile(path)) }

func newDir(t *testing.T) certs.Dir {
	t.Helper()
	d := certs.Dir(t.TempDir())
	if err := d.CreateCA(inHours(10)); err != nil {
		t.Fatal(err)
	}
	must(d.CreateNode("n", []string{"*.kv.example.com", "10.0.0.1", "localhost"}, inHours(1)))
	must(d.CreateKey())
	return d
}

func identity(d certs.Dir, name string) (*certs.Identity, error) {
	return certs.ParseIdentity(read(d.CertFile(name)), read(d.KeyFile(name)), read(d.CAFile()))
}

func wantError(t *testing.T, err error, text string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), text) {
		t.Errorf("got error %v, want one with %q", err, text)
	}
}

func TestFilesArePrivateAndNotOverwritten(t *testing.T) {
	d := newDir(t)
	keys := []string{d.CAKeyFile(), d.KeyFile("n"), d.ClusterKeyFile()}
	before := map[string][]byte{}
	for _, path := range keys {
		if mode := must(os.Stat(path)).Mode(); mode != 0o600 {
			t.Errorf("%s has mode %v, want 0600", path, mode)
		}
		before[path] = read(path)
	}
	os.Remove(d.CertFile("n")) // a key alone must be kept too
	_, nodeErr := d.CreateNode("n", nil, inHours(1))
	_, keyErr := d.CreateKey()
	caErr := d.CreateCA(inHours(1))
	for path, err := range map[string]error{d.CAKeyFile(): caErr, d.KeyFile("n"): nodeErr, d.ClusterKeyFile(): keyErr} {
		if !errors.Is(err, fs.ErrExist) {
			t.Errorf("creating %s again: %v, want ErrExist", path, err)
		}
		if !bytes.Equal(read(path), before[path]) {
			t.Errorf("creating %s again has changed the file", path)
		}
	}
}

func TestNodeCannotHaveAReservedOrInvalidName(t *testing.T) {
	d := newDir(t)
	for _, name := range []string{"ca", "CA", "cluster", "../n", ""} {
		_, err := d.RenewNode(name, nil, inHours(1))
		wantError(t, err, "the name is")
	}
}

func TestReplacedFilesKeepTheirReaders(t *testing.T) {
	d := newDir(t)
	target := filepath.Join(t.TempDir(), "installed.key")
	owner := cmp.Or(os.Getuid(), 1234) // only root can give a file away
	err := errors.Join(
		os.Rename(d.KeyFile("n"), target),
		os.Symlink(target, d.KeyFile("n")),
		os.Chmod(target, 0o644),
		os.Chown(target, owner, -1),
	)
	if err != nil {
		t.Fatal(err)
	}
	old := read(target)
	must(d.RenewNode("n", nil, inHours(1)))
	if bytes.Equal(read(target), old) {
		t.Error("the target of the link still has the old key")
	}
	info := must(os.Stat(d.KeyFile("n")))
	if uid := int(info.Sys().(*syscall.Stat_t).Uid); uid != owner || info.Mode() != 0o640 {
		t.Errorf("the new key has the owner %d and the mode %o, want %d and 640", uid, info.Mode(), owner)
	}
}

func TestConcurrentCreation(t *testing.T) {
	d := certs.Dir(filepath.Join(t.TempDir(), "new"))
	var calls sync.WaitGroup
	var created atomic.Int32
	for range 8 {
		calls.Go(func() {
			if d.CreateCA(inHours(1)) == nil {
				created.Add(1)
			}
		})
	}
	calls.Wait()
	if got := created.Load(); got != 1 {
		t.Errorf("%d calls created the CA, want 1", got)
	}
	if _, err := d.CreateNode("n", nil, inHours(1)); err != nil {
		t.Errorf("the CA cannot issue a certificate: %v", err)
	}
}

func TestRenewal(t *testing.T) {
	d := newDir(t)
	old := must(identity(d, "n"))
	must(d.RenewNode("n", nil, inHours(100)))
	id := must(identity(d, "n"))
	want := []string{certs.PeerName, "localhost", "*.kv.example.com", "127.0.0.1", "::1", "10.0.0.1"}
	if got := certs.Hosts(id.Certificate.Leaf); !slices.Equal(got, want) {
		t.Errorf("hosts are %q, want %q", got, want)
	}
	if !id.Expires.After(old.Expires) || !id.Expires.Equal(id.CAExpires) {
		t.Errorf("the certificate expires at %v, want with the CA at %v", id.Expires, id.CAExpires)
	}
}

func TestCARotation(t *testing.T) {
	d := newDir(t)
	_, err := d.RetireCA()
	wantError(t, err, "only one CA")
	if err := d.AddCA(inHours(20)); err != nil {
		t.Fatal(err)
	}
	wantError(t, d.AddCA(inHours(20)), "already lists 2 CAs")
	must(identity(d, "n"))
	oldCert, oldKey := read(d.CertFile("n")), read(d.KeyFile("n"))
	_, err = d.RetireCA()
	wantError(t, err, "the certificates of n; renew")
	must(d.RenewNode("n", nil, inHours(1)))
	must(d.RetireCA())
	must(identity(d, "n"))
	if _, err := certs.ParseIdentity(oldCert, oldKey, read(d.CAFile())); !errors.Is(err, certs.ErrOtherCA) {
		t.Errorf("a certificate of the retired CA: %v, want ErrOtherCA", err)
	}
}

func TestKeyRotation(t *testing.T) {
	d := newDir(t)
	ids := func() []string { return must(certs.ParseKeys(read(d.ClusterKeyFile()))).IDs() }
	steps := map[string]func() (certs.Keys, error){"add": d.AddKey, "promote": d.PromoteKey, "retire": d.RetireKey}
	// advance checks that the other steps are refused, runs the named one, and returns the IDs in
	// the file.
	advance := func(due string) []string {
		for name, step := range steps {
			if name != due {
				_, err := step()
				wantError(t, err, "the next step")
			}
		}
		must(steps[due]())
		return ids()
	}

	first := ids()
	added := advance("add")
	if len(first) != 1 || len(added) != 2 {
		t.Fatalf("adding a key changed the keys from %q to %q, want from one to two", first, added)
	}
	old, next := first[0], added[1]
	if added[0] != old || next == old {
		t.Errorf("after add the keys are %q, want %s and then a new one", added, old)
	}
	if got, want := advance("promote"), []string{next, old}; !slices.Equal(got, want) {
		t.Errorf("after promote the keys are %q, want %q", got, want)
	}
	if got, want := advance("retire"), []string{next}; !slices.Equal(got, want) {
		t.Errorf("after retire the keys are %q, want %q", got, want)
	}
}

func TestParseKeys(t *testing.T) {
	key := strings.Repeat("k", 32)
	plain := must(certs.ParseKeys([]byte(key)))
	if k := must(certs.ParseKeys([]byte("# comment\r\n\r\n  " + key + " # next\r\n"))); !slices.Equal(k.IDs(), plain.IDs()) {
		t.Error("comments and white space changed the key")
	}
	must(certs.ParseKeys([]byte(strings.Repeat(key+"\n", 8))))
	for text, want := range map[string]string{
		"# nothing\n":                         "has 0 keys",
		key + "\n" + key[1:]:                  "line 2 has 31 characters",
		strings.Repeat(key+"\n", 9):           "has 9 keys",
		"-----BEGIN OPENSSH PRIVATE KEY-----": "PEM",
	} {
		_, err := certs.ParseKeys([]byte(text))
		wantError(t, err, want)
	}
}

func TestUnusableIdentities(t *testing.T) {
	d, other := newDir(t), newDir(t)
	must(d.CreateNode("expired", nil, time.Now().Add(-time.Minute)))
	cert := read(d.CertFile("n"))
	key := read(d.KeyFile("n"))
	ca := read(d.CAFile())
	for want, files := range map[string]struct{ cert, key, ca []byte }{
		"it expired at":                       {read(d.CertFile("expired")), read(d.KeyFile("expired")), ca},
		`its issuer is "CN=hearsay CA`:        {cert, key, read(other.CAFile())},
		"does not match":                      {cert, read(other.KeyFile("n")), ca},
		"certificate file has no certificate": {key, cert, ca},
		"CA file has no certificate":          {cert, key, nil},
		"CA file has a damaged or truncated":  {cert, key, slices.Concat(ca, ca[:len(ca)/2])},
	} {
		_, err := certs.ParseIdentity(files.cert, files.key, files.ca)
		wantError(t, err, want)
	}
}
