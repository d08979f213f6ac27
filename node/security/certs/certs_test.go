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
	var before [][]byte
	for _, path := range keys {
		if mode := must(os.Stat(path)).Mode(); mode != 0o600 {
			t.Errorf("%s has mode %v, want 0600", path, mode)
		}
		before = append(before, read(path))
	}
	os.Remove(d.CertFile("n")) // a key alone must be kept too
	_, nodeErr := d.CreateNode("n", nil, inHours(1))
	_, keyErr := d.CreateKey()
	for i, err := range []error{d.CreateCA(inHours(1)), nodeErr, keyErr} {
		if !errors.Is(err, fs.ErrExist) || !bytes.Equal(read(keys[i]), before[i]) {
			t.Errorf("creating %s again: %v; want ErrExist and the same file", keys[i], err)
		}
	}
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
	if _, err := d.CreateNode("n", nil, inHours(1)); err != nil || created.Load() != 1 {
		t.Errorf("%d calls created the CA, and using it gives the error %v; want 1 and none", created.Load(), err)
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
	steps := []func() (certs.Keys, error){d.AddKey, d.PromoteKey, d.RetireKey}
	ids := func() []string { return must(certs.ParseKeys(read(d.ClusterKeyFile()))).IDs() }
	got := ids()
	for i, step := range steps {
		for _, other := range []int{(i + 1) % 3, (i + 2) % 3} {
			_, err := steps[other]()
			wantError(t, err, "the next step")
		}
		must(step())
		got = append(got, ids()...)
	}
	if a, b := got[0], got[2]; a == b || !slices.Equal(got, []string{a, a, b, b, a, b}) {
		t.Errorf("the file had the keys %q, want a, then a b, then b a, then b", got)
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
	for want, files := range map[string][3][]byte{
		"it expired at":                       {read(d.CertFile("expired")), read(d.KeyFile("expired")), ca},
		`its issuer is "CN=hearsay CA`:        {cert, key, read(other.CAFile())},
		"does not match":                      {cert, read(other.KeyFile("n")), ca},
		"certificate file has no certificate": {key, cert, ca},
		"CA file has no certificate":          {cert, key, nil},
		"CA file has a damaged or truncated":  {cert, key, slices.Concat(ca, ca[:len(ca)/2])},
	} {
		_, err := certs.ParseIdentity(files[0], files[1], files[2])
		wantError(t, err, want)
	}
}
