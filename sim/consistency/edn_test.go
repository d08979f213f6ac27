package consistency_test

import (
	"bytes"
	"os/exec"
	"strings"
	"testing"
)

func TestWriteEDN(t *testing.T) {
	r := parse(t, `0-5 s1 a put x 10@a
5-8 s1 a get x 10@a
6-9 s2 a get y -`)
	var b bytes.Buffer
	if err := r.h.WriteEDN(&b); err != nil {
		t.Fatal(err)
	}
	const want = `{:index 0, :time 0, :process 0, :type :invoke, :f :txn, :value [[:w "x" 1]]}
{:index 1, :time 5, :process 0, :type :ok, :f :txn, :value [[:w "x" 1]]}
{:index 2, :time 5, :process 0, :type :invoke, :f :txn, :value [[:r "x" nil]]}
{:index 3, :time 6, :process 1, :type :invoke, :f :txn, :value [[:r "y" nil]]}
{:index 4, :time 8, :process 0, :type :ok, :f :txn, :value [[:r "x" 1]]}
{:index 5, :time 9, :process 1, :type :ok, :f :txn, :value [[:r "y" nil]]}
`
	if b.String() != want {
		t.Errorf("WriteEDN wrote\n%s, want\n%s", b.String(), want)
	}
}

// Jepsen's own reader takes a history with any key.
func TestClojureReadsEDN(t *testing.T) {
	if testing.Short() {
		t.Skip("needs Clojure")
	}
	const key = "a\"\\\x01é"
	r := parse(t, "0-5 s1 a put "+key+" 10@a\n5-8 s1 a get "+key+" 10@a")
	var b bytes.Buffer
	if err := r.h.WriteEDN(&b); err != nil {
		t.Fatal(err)
	}
	clojure, err := exec.LookPath("clojure")
	if err != nil {
		t.Fatal("no clojure in PATH; make test-all installs it")
	}
	read := exec.Command(clojure, "-e", `(require 'clojure.edn)
		(doseq [line (line-seq (java.io.BufferedReader. *in*))
		        :let [{kind :type [[f k v]] :value} (clojure.edn/read-string line)]
		        :when (= kind :ok)]
		  (println f (map int k) v))`)
	var complaints strings.Builder
	read.Stdin, read.Stderr = &b, &complaints
	const want = ":w (97 34 92 1 233) 1\n:r (97 34 92 1 233) 1\n"
	if out, err := read.Output(); err != nil || string(out) != want {
		t.Errorf("clojure read %q, want %q: %v %s", out, want, err, &complaints)
	}
}
