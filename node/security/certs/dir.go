package certs

import (
	"cmp"
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"time"

	"hearsay/node/io/atomicfile"
	"hearsay/node/io/bounded"
	"hearsay/node/security/secret"
)

// A Dir is a directory with the credentials of a cluster:
//
//	ca.crt       the CA's certificate, and during a rotation also that of the previous CA
//	ca.key       the CA's key, which only issues certificates and belongs on no node
//	NAME.crt     a node's certificate
//	NAME.key     its key
//	cluster.key  the cluster key
//
// Only their owner can read new keys. Each file is replaced atomically, so running nodes may use
// the directory. Concurrent changes wait for each other.
type Dir string

// CAFile returns the path of the CA's certificate.
func (d Dir) CAFile() string { return d.CertFile("ca") }

// CAKeyFile returns the path of the CA's key.
func (d Dir) CAKeyFile() string { return d.KeyFile("ca") }

// ClusterKeyFile returns the path of the cluster key.
func (d Dir) ClusterKeyFile() string { return d.KeyFile("cluster") }

// CertFile returns the path of a node's certificate.
func (d Dir) CertFile(name string) string { return filepath.Join(string(d), name+".crt") }

// KeyFile returns the path of a node's key.
func (d Dir) KeyFile(name string) string { return filepath.Join(string(d), name+".key") }

// backdate is how long before its creation a certificate becomes valid, to allow for slow clocks.
const backdate = time.Hour

// CreateCA creates a CA that is valid until the given time. If one exists, it returns an error that
// wraps fs.ErrExist.
func (d Dir) CreateCA(until time.Time) error {
	if err := os.MkdirAll(filepath.Clean(string(d)), dirMode); err != nil {
		return err
	}
	lock, err := d.lock()
	if err != nil {
		return err
	}
	defer lock.Close()
	if err := absent(d.CAFile(), d.CAKeyFile()); err != nil {
		return err
	}
	return d.writeCA(until, nil)
}

// AddCA starts a rotation. It creates a CA that issues all further certificates, and keeps the
// certificate of the previous CA in the same file, so that both are trusted.
func (d Dir) AddCA(until time.Time) error {
	lock, err := d.lock()
	if err != nil {
		return err
	}
	defer lock.Close()
	_, trusted, err := d.readCA()
	if err != nil {
		return err
	}
	if len(trusted) > 1 {
		return fmt.Errorf("%s already lists %d CAs; finish that rotation by retiring the previous CA", d.CAFile(), len(trusted))
	}
	return d.writeCA(until, encodeCertificate(trusted[0].Raw))
}

// RetireCA ends a rotation by removing the previous CA, and returns the expiry of the remaining
// one. It fails while the directory has a node certificate that is valid only with the previous CA.
func (d Dir) RetireCA() (time.Time, error) {
	lock, err := d.lock()
	if err != nil {
		return time.Time{}, err
	}
	defer lock.Close()
	ca, trusted, err := d.readCA()
	if err != nil {
		return time.Time{}, err
	}
	if len(trusted) == 1 {
		return time.Time{}, fmt.Errorf("%s lists only one CA, so there is none to retire", d.CAFile())
	}

	files, err := os.ReadDir(string(d))
	if err != nil {
		return time.Time{}, err
	}
	var old []string
	for _, f := range files {
		name, ok := strings.CutSuffix(f.Name(), ".crt")
		if ok && d.validWith(name, trusted...) && !d.validWith(name, ca.Leaf) {
			old = append(old, name)
		}
	}
	if len(old) > 0 {
		return time.Time{}, fmt.Errorf("the previous CA issued the certificates of %s; "+
			"renew and install them first, or delete those that no node uses", strings.Join(old, ", "))
	}
	return ca.Leaf.NotAfter, write(d.CAFile(), encodeCertificate(ca.Leaf.Raw), publicMode)
}

// validWith reports whether the directory has a node certificate of that name which these CAs
// accept.
func (d Dir) validWith(name string, cas ...*x509.Certificate) bool {
	chain, err := readCertificates(d.CertFile(name))
	if err == nil {
		_, err = verifyNode(chain, newPool(cas))
	}
	return err == nil
}

// writeCA writes the certificate before the key, so that the previous CA remains usable if it is
// interrupted.
func (d Dir) writeCA(until time.Time, previous []byte) error {
	cert, key, err := issue(&x509.Certificate{
		Subject:        pkix.Name{CommonName: "hearsay CA " + rand.Text()[:8]}, // tells CAs apart in logs
		NotAfter:       until,
		IsCA:           true,
		MaxPathLenZero: true,
		KeyUsage:       x509.KeyUsageCertSign,
	}, nil)
	if err != nil {
		return err
	}
	if err := write(d.CAFile(), append(cert, previous...), publicMode); err != nil {
		return err
	}
	return write(d.CAKeyFile(), key, secretMode)
}

// readCA returns the CA whose key is in the directory, and all trusted CAs.
func (d Dir) readCA() (*tls.Certificate, []*x509.Certificate, error) {
	trusted, err := readCertificates(d.CAFile())
	if err != nil {
		return nil, nil, err
	}
	key, err := bounded.ReadRegularText(d.CAKeyFile(), bounded.MaxConfig)
	if err != nil {
		return nil, nil, err
	}
	for _, c := range trusted {
		if ca, err := tls.X509KeyPair(encodeCertificate(c.Raw), key); err == nil {
			return &ca, trusted, nil
		}
	}
	return nil, nil, fmt.Errorf("%s is not the key of a certificate in %s", d.CAKeyFile(), d.CAFile())
}

var (
	fileName = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]*$`)
	dnsName  = regexp.MustCompile(`^(\*\.)?[A-Za-z0-9_-]+(\.[A-Za-z0-9_-]+)*$`)
)

// CheckNode returns an error unless name can name the files of a node, and each host is an IP
// address or a DNS name, which may start with a wildcard.
func CheckNode(name string, hosts []string) error {
	if !fileName.MatchString(name) || strings.EqualFold(name, "ca") || strings.EqualFold(name, "cluster") {
		return fmt.Errorf("the name is %q, want one like us-east-1, other than ca and cluster", name)
	}
	for _, host := range hosts {
		if net.ParseIP(host) == nil && !dnsName.MatchString(host) {
			return fmt.Errorf("the host is %q, want one like kv.example.com, *.kv.example.com or 10.0.0.1, without a port", host)
		}
	}
	return nil
}

// CreateNode creates a node's key, and a certificate for PeerName, the loopback addresses and
// hosts. The certificate is valid until the given time, but no longer than the CA. If the files
// exist, CreateNode returns an error that wraps fs.ErrExist.
func (d Dir) CreateNode(name string, hosts []string, until time.Time) (*x509.Certificate, error) {
	lock, err := d.lock()
	if err != nil {
		return nil, err
	}
	defer lock.Close()
	if err := cmp.Or(CheckNode(name, hosts), absent(d.CertFile(name), d.KeyFile(name))); err != nil {
		return nil, err
	}
	return d.writeNode(name, hosts, until)
}

// RenewNode replaces the files of CreateNode. Without hosts, it keeps those of the old certificate.
func (d Dir) RenewNode(name string, hosts []string, until time.Time) (*x509.Certificate, error) {
	lock, err := d.lock()
	if err != nil {
		return nil, err
	}
	defer lock.Close()
	if err := CheckNode(name, hosts); err != nil {
		return nil, err
	}
	old, err := readCertificates(d.CertFile(name))
	if err != nil {
		return nil, err
	}
	if len(hosts) == 0 {
		hosts = Hosts(old[0])
	}
	return d.writeNode(name, hosts, until)
}

// Hosts returns the DNS names and IP addresses of a certificate.
func Hosts(c *x509.Certificate) []string {
	hosts := slices.Clone(c.DNSNames)
	for _, ip := range c.IPAddresses {
		hosts = append(hosts, ip.String())
	}
	return hosts
}

func (d Dir) writeNode(name string, hosts []string, until time.Time) (*x509.Certificate, error) {
	ca, _, err := d.readCA()
	if err != nil {
		return nil, err
	}
	if time.Now().After(ca.Leaf.NotAfter) {
		return nil, fmt.Errorf("the CA in %s expired at %s; rotate it first", d.CAFile(), ca.Leaf.NotAfter.Format(time.RFC3339))
	}

	// Anyone who connects can read the certificate, so it names neither the node nor the cluster.
	template := &x509.Certificate{
		Subject:     pkix.Name{CommonName: "hearsay node"},
		NotAfter:    until,
		KeyUsage:    x509.KeyUsageDigitalSignature,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
	}
	if until.After(ca.Leaf.NotAfter) {
		template.NotAfter = ca.Leaf.NotAfter
	}
	for _, host := range append([]string{PeerName, "localhost", "127.0.0.1", "::1"}, hosts...) {
		switch ip := net.ParseIP(host); {
		case slices.Contains(Hosts(template), host):
		case ip != nil:
			template.IPAddresses = append(template.IPAddresses, ip)
		default:
			template.DNSNames = append(template.DNSNames, host)
		}
	}

	cert, key, err := issue(template, ca)
	if err != nil {
		return nil, err
	}
	if err := write(d.KeyFile(name), key, secretMode); err != nil {
		return nil, err
	}
	return template, write(d.CertFile(name), cert, publicMode)
}

// issue returns a new key and its certificate as PEM. If ca is nil, the certificate is self-signed.
// The key is ECDSA on P-256, because browsers and workerd do not accept Ed25519.
func issue(template *x509.Certificate, ca *tls.Certificate) (cert, key []byte, err error) {
	private, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, nil, err
	}
	template.NotBefore = time.Now().Add(-backdate)
	template.BasicConstraintsValid = true
	parent := template
	signer := crypto.PrivateKey(private)
	if ca != nil {
		parent = ca.Leaf
		signer = ca.PrivateKey
	}
	if cert, err = x509.CreateCertificate(rand.Reader, template, parent, private.Public(), signer); err != nil {
		return nil, nil, err
	}
	if key, err = x509.MarshalPKCS8PrivateKey(private); err != nil {
		return nil, nil, err
	}
	return encodeCertificate(cert), pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key}), nil
}

// These comments in the cluster key file record how far a rotation has come, so that no step can be
// skipped or repeated by mistake.
const (
	nextKey     = "next"
	previousKey = "previous"
)

// CreateKey creates the cluster key. If it exists, CreateKey returns an error that wraps
// fs.ErrExist.
func (d Dir) CreateKey() (Keys, error) {
	if err := os.MkdirAll(filepath.Clean(string(d)), dirMode); err != nil {
		return Keys{}, err
	}
	lock, err := d.lock()
	if err != nil {
		return Keys{}, err
	}
	defer lock.Close()
	if err := absent(d.ClusterKeyFile()); err != nil {
		return Keys{}, err
	}
	return d.writeKeys(keyLine{secret: secret.New(secret.ClusterKeyPrefix)})
}

// AddKey is the first step of a rotation. It adds a key that nodes accept, but do not use yet.
func (d Dir) AddKey() (Keys, error) {
	lock, err := d.lock()
	if err != nil {
		return Keys{}, err
	}
	defer lock.Close()
	lines, err := d.readKeys("add")
	if err != nil {
		return Keys{}, err
	}
	return d.writeKeys(lines[0], keyLine{secret: secret.New(secret.ClusterKeyPrefix), comment: nextKey})
}

// PromoteKey is the second step. It makes nodes use the added key, and still accept the previous
// one.
func (d Dir) PromoteKey() (Keys, error) {
	lock, err := d.lock()
	if err != nil {
		return Keys{}, err
	}
	defer lock.Close()
	lines, err := d.readKeys("promote")
	if err != nil {
		return Keys{}, err
	}
	return d.writeKeys(keyLine{secret: lines[1].secret}, keyLine{secret: lines[0].secret, comment: previousKey})
}

// RetireKey is the last step. It removes the previous key.
func (d Dir) RetireKey() (Keys, error) {
	lock, err := d.lock()
	if err != nil {
		return Keys{}, err
	}
	defer lock.Close()
	lines, err := d.readKeys("retire")
	if err != nil {
		return Keys{}, err
	}
	return d.writeKeys(lines[0])
}

// readKeys returns the keys if step is the next step of their rotation.
func (d Dir) readKeys(step string) ([]keyLine, error) {
	path := d.ClusterKeyFile()
	text, err := bounded.ReadRegularText(path, bounded.MaxConfig)
	if err != nil {
		return nil, err
	}
	k, err := ParseKeys(text)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}

	var due string
	switch {
	case len(k.lines) == 1:
		due = "add"
	case len(k.lines) == 2 && k.lines[1].comment == nextKey:
		due = "promote"
	case len(k.lines) == 2 && k.lines[1].comment == previousKey:
		due = "retire"
	default:
		return nil, fmt.Errorf("%s has %d keys that were arranged by hand; edit the file to finish that rotation", path, len(k.lines))
	}
	if step != due {
		return nil, fmt.Errorf("the next step of the rotation in %s is %s, not %s", path, due, step)
	}
	return k.lines, nil
}

func (d Dir) writeKeys(lines ...keyLine) (Keys, error) {
	k := Keys{lines: lines}
	return k, write(d.ClusterKeyFile(), k.encode(), secretMode)
}

func encodeCertificate(der []byte) []byte {
	return pem.EncodeToMemory(&pem.Block{Type: pemCertificate, Bytes: der})
}

func readCertificates(path string) ([]*x509.Certificate, error) {
	text, err := bounded.ReadRegularText(path, bounded.MaxConfig)
	if err != nil {
		return nil, err
	}
	all, err := parseCertificates(text)
	if err != nil {
		return nil, fmt.Errorf("%s %w", path, err)
	}
	return all, nil
}

// absent returns an error if any of the files exists.
func absent(paths ...string) error {
	for _, path := range paths {
		if _, err := os.Lstat(path); !errors.Is(err, fs.ErrNotExist) {
			return cmp.Or(err, fmt.Errorf("%s: %w", path, fs.ErrExist))
		}
	}
	return nil
}

const (
	publicMode = 0o644
	secretMode = 0o600
	dirMode    = 0o700
	groupRead  = 0o040
)

// write creates or replaces a file atomically. A replaced file keeps its owner, its group and the
// group's permission to read, because a node that runs as another user must still be able to load
// it.
func write(path string, data []byte, mode fs.FileMode) error {
	if target, err := filepath.EvalSymlinks(path); err == nil {
		path = target
	}
	return atomicfile.Write(path, func(f *os.File) error {
		if old, err := os.Stat(path); err == nil {
			mode |= old.Mode() & groupRead
			if err := atomicfile.KeepOwner(f, old); err != nil {
				return err
			}
		}
		_, err := f.Write(data)
		return errors.Join(err, f.Chmod(mode))
	})
}

// lock waits until no other call is changing the directory. Otherwise two calls could both report
// success, and leave the certificate of one with the key of the other. Closing the result releases
// the lock.
func (d Dir) lock() (io.Closer, error) {
	dir, err := os.Open(filepath.Clean(string(d)))
	if err != nil {
		return nil, err
	}
	if err := syscall.Flock(int(dir.Fd()), syscall.LOCK_EX); err != nil {
		dir.Close()
		return nil, fmt.Errorf("lock %s: %w", d, err)
	}
	return dir, nil
}
