package certs_test

import (
	"crypto/tls"
	"errors"
	"net"
	"os/exec"
	"slices"
	"testing"

	"hearsay/node/security/certs"
	"hearsay/node/testsupport/testenv"
)

// shell runs script in dir, and returns its standard output.
func shell(t *testing.T, dir, script string) []byte {
	t.Helper()
	cmd := exec.Command("sh", "-ec", script)
	cmd.Dir = dir
	out, err := cmd.Output()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		t.Fatalf("%v\n%s%s", err, out, exit.Stderr)
	} else if err != nil {
		t.Fatal(err)
	}
	return out
}

// opensslFiles creates the kinds of files that cert-manager and other CAs issue.
const opensslFiles = `
# ec NAME creates a key on P-256.
ec() { openssl genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256 -out $1.key; }
# sign NAME ISSUER EXTENSIONS
sign() {
	printf "$3" > ext
	openssl req -new -key $1.key -subj /CN=$1 | openssl x509 -req -CA $2.crt -CAkey $2.key -days 2 -extfile ext -out $1.crt
}

# Two root CAs in one bundle, and an intermediate CA.
openssl req -x509 -newkey rsa:2048 -nodes -keyout root.key -subj /CN=root -days 3 -out root.crt
openssl req -x509 -newkey ed25519 -nodes -keyout second.key -subj /CN=second -days 3 -out second.crt
(echo 'A comment'; cat second.crt root.crt) > bundle.crt
ec middle; sign middle root 'basicConstraints=critical,CA:true\nkeyUsage=keyCertSign'

# Valid nodes with each kind of key. The file of "unchained" lacks the intermediate certificate.
name=subjectAltName=DNS:` + certs.PeerName + `
both="$name\nextendedKeyUsage=serverAuth,clientAuth"
openssl genrsa -traditional -out pkcs1.key 2048; sign pkcs1 root "$both"
openssl pkey -in pkcs1.key -out pkcs8.key; sign pkcs8 second "$both"
openssl ecparam -name secp384r1 -genkey -out sec1.key; sign sec1 root "$name"
openssl genpkey -algorithm ed25519 -out ed25519.key; sign ed25519 root "$both"
ec chained; sign chained middle "$both"; cp chained.key unchained.key; cp chained.crt unchained.crt; cat middle.crt >> chained.crt

# Files that a node must refuse.
ec server; sign server root "$name\nextendedKeyUsage=serverAuth"
ec web; sign web root subjectAltName=DNS:kv.example.com
ec ` + certs.PeerName + `; sign ` + certs.PeerName + ` root keyUsage=digitalSignature
openssl pkey -in pkcs1.key -aes128 -passout pass:secret -out locked.key; cp pkcs1.crt locked.crt
`

func TestFilesOfOpenSSL(t *testing.T) {
	testenv.LongOnly(t, "needs openssl")
	d := certs.Dir(t.TempDir())
	shell(t, string(d), opensslFiles)
	parse := func(name, ca string) (*certs.Identity, error) {
		return certs.ParseIdentity(read(d.CertFile(name)), read(d.KeyFile(name)), read(d.CertFile(ca)))
	}
	var ids []*certs.Identity
	for _, name := range []string{"pkcs1", "pkcs8", "sec1", "ed25519", "chained"} {
		id, err := parse(name, "bundle")
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		ids = append(ids, id)
	}
	for _, dialer := range ids {
		for _, acceptor := range ids {
			if err := handshake(dialer, acceptor); err != nil {
				t.Errorf("%s dials %s: %v", dialer.Certificate.Leaf.Subject, acceptor.Certificate.Leaf.Subject, err)
			}
		}
	}
	if err := handshake(must(parse("unchained", "middle")), must(parse("chained", "middle"))); err != nil {
		t.Errorf("with an intermediate as the CA: %v", err)
	}
	for name, want := range map[string]string{
		"unchained":    `its issuer is "CN=middle"`,
		"server":       "both server and client",
		"web":          "lacks the DNS name",
		certs.PeerName: "lacks the DNS name", // a common name does not count
		"locked":       "passphrase",
	} {
		_, err := parse(name, "bundle")
		wantError(t, err, want)
	}
	must(certs.ParsePublic(read(d.CertFile("web")), read(d.KeyFile("web"))))
}

func handshake(dialer, acceptor *certs.Identity) error {
	l := must(tls.Listen("tcp", "127.0.0.1:0", acceptor.Accept))
	defer l.Close()
	conn := must(net.Dial("tcp", l.Addr().String()))
	defer conn.Close()
	accepted := make(chan error)
	go func() {
		conn := must(l.Accept())
		defer conn.Close()
		accepted <- conn.(*tls.Conn).Handshake()
	}()
	return errors.Join(tls.Client(conn, dialer.Dial).Handshake(), <-accepted)
}

func TestOpenSSLAcceptsOurFiles(t *testing.T) {
	testenv.LongOnly(t, "needs openssl")
	d := newDir(t)
	shell(t, string(d), `
verify="openssl verify -x509_strict -CAfile ca.crt"
$verify -purpose sslserver -verify_hostname a.kv.example.com n.crt
$verify -purpose sslclient -verify_ip 10.0.0.1 n.crt
openssl pkey -check -noout -in n.key`)

	// Nodes of different releases must derive the same keys.
	want := shell(t, string(d), `
info=$(printf 'hearsay memberlist\000shop' | od -An -tx1 | tr -d ' \n')
openssl kdf -binary -keylen 32 -kdfopt digest:SHA256 -kdfopt "key:$(cat cluster.key)" -kdfopt hexinfo:$info HKDF`)
	keys := must(certs.ParseKeys(read(d.ClusterKeyFile())))
	if got := keys.Derive("memberlist", "shop")[0]; !slices.Equal(got, want) {
		t.Errorf("derived %x, but OpenSSL derives %x", got, want)
	}
}
