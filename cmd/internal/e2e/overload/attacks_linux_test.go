package overload

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"golang.org/x/sync/errgroup"

	"hearsay/cmd/internal/e2e/harness"
	"hearsay/node/client"
)

// inHostile selects the attackers' namespace in the binding protocol.
const inHostile = "X-KV-Namespace: hostile"

// swelling returns n bytes of text, each of which takes six bytes in the output of encoding/json.
func swelling(n int) string { return strings.Repeat("<", n) }

// attacks stores the data that makes responses large, and returns all attacks.
func (c *cluster) attacks(t *testing.T) []attack {
	ns := c.createNamespace(t, "hostile")
	operator := caller{node: c.target, port: api, token: c.operator, timeout: harness.Patience}
	defer operator.close()
	for i := range 300 {
		_, err := operator.call(post(namespaces, fmt.Sprintf(`{"title":"%d%s"}`, i, swelling(500))))
		check(t, err)
	}
	for key, size := range map[string]int{"large": maxValue, "medium": 1 << 20, "small": 60 << 10} {
		_, err := operator.call(put(ns+"/values/"+key, swelling(size)))
		check(t, err)
	}

	// The other nodes write a page of long keys at the same time, which also fills the list of
	// conflicts.
	await(t, func() error {
		var writes errgroup.Group
		for _, n := range c.nodes[1:] {
			item := `{"key":"%04d` + swelling(500) + `","value":"` + n.name + swelling(200) + `","metadata":"` + swelling(1000) + `"}`
			writes.Go(func() error {
				_, err := n.call(api, c.operator, put(ns+"/bulk", "["+series(1000, item, ",")+"]").with("Hearsay-Write: all"))
				return err
			})
		}
		if err := writes.Wait(); err != nil {
			return err
		}
		conflicts, err := c.target.call(admin, c.operator, get(client.ConflictsPath))
		const fullListBytes = 500 << 10
		if err == nil && len(conflicts) < fullListBytes {
			return errors.New("concurrent writes caused too few conflicts")
		}
		return err
	})
	return slices.Concat(unauthenticatedAttacks(), c.headerAttacks(ns), c.bodyAttacks(ns), c.parserAttacks(ns), c.responseAttacks(ns))
}

// hoarding returns attacks in which six tokens hold as much memory as they can. Each connection has
// a long header in the heap, and more requests in the kernel's buffer.
func (c *cluster) hoarding(t *testing.T) []attack {
	ns := c.createNamespace(t, "hostile")
	item := `{"key":"%04d` + swelling(500) + `","value":"","metadata":"` + swelling(1000) + `"}`
	for _, r := range []request{
		put(ns+"/bulk", "["+series(1000, item, ",")+"]"), put(ns+"/values/small", swelling(60<<10)),
	} {
		_, err := c.target.call(api, c.operator, r)
		check(t, err)
	}
	tokens := slices.Concat(c.readers, c.writers)
	padding := "?x=" + strings.Repeat("a", 30<<10)
	return []attack{
		{name: "hoard/lists", tokens: tokens, conns: 500, rate: 30, play: unread(8, get(ns+"/keys"+padding))},
		{name: "hoard/values", tokens: tokens, conns: 3000, rate: 170, play: unread(8, get(ns+"/values/small"+padding))},
	}
}

// unauthenticatedAttacks need no token.
func unauthenticatedAttacks() []attack {
	longHeader := get("/").with(series(100, "X-%d: "+swelling(290), "\r\n"))
	return []attack{
		{name: "unauthenticated/silent", ports: allPorts, conns: 5000, rate: 500, play: hold},
		{name: "unauthenticated/hello", ports: allPorts, conns: 1000, rate: 100, play: unfinishedHello},
		{name: "unauthenticated/handshake", ports: allPorts, conns: 500, rate: 30, play: unfinishedHandshake},
		{name: "unauthenticated/certificate", ports: httpPorts, conns: 2500, rate: 60, play: lateCertificate},
		{name: "unauthenticated/header", ports: httpPorts, conns: 500, rate: 20, play: unfinishedHeader(longHeader)},
		{name: "unauthenticated/body", ports: httpPorts, conns: 200, rate: 5, play: unread(1, put("/k", swelling(100<<10)).lacking(1))},
		{name: "unauthenticated/pipeline", ports: httpPorts, conns: 50, rate: 1, play: unread(1000, get("/readyz"))},
	}
}

// headerAttacks use requests whose header is expensive, or makes the node wait.
func (c *cluster) headerAttacks(ns string) []attack {
	var (
		small    = get(ns + "/metadata/small")
		waiting  = small.with("Hearsay-Max-Staleness: 0", "Hearsay-On-Stale: refuse", "Hearsay-Wait: 60", "X: "+swelling(28<<10))
		writeAll = put(ns+"/values/all", swelling(10<<10)).with("Hearsay-Write: all", "Hearsay-Wait: 60")
		query    = put("/k?"+series(7000, "%x", "&"), "").with(inHostile).lacking(100)
		chunked  = request{method: "PUT", path: ns + "/values/k", body: "1\r\nx\r\n0\r\n", chunked: true}
		trailers = chunked.with("Trailer: " + series(7000, "%x", ","))
		echoed   = put(ns+"/values/k", "").with("Hearsay-Write: " + swelling(28<<10))
	)
	return []attack{
		{name: "header/idle", tokens: c.readers, conns: 3000, rate: 40, play: unread(1, small)},
		{name: "header/certificate", tokens: c.readers, conns: 500, rate: 10, play: lateCertificate},
		{name: "header/wait", tokens: c.readers, conns: 1000, rate: 20, play: ask(waiting)},
		{name: "header/write-all", tokens: c.writers, conns: 100, rate: 5, play: ask(writeAll)},
		{name: "header/query", tokens: c.writers, conns: 300, rate: 10, play: ask(query)},
		{name: "header/trailer", tokens: c.writers, conns: 300, rate: 10, play: ask(trailers)},
		{name: "header/echo", tokens: c.writers, conns: 100, rate: 2, play: unread(10, echoed)},
		{name: "header/title", tokens: c.readers, conns: 20, rate: 10, play: ask(get("/k").with("X-KV-Namespace: unknown"))},
	}
}

// bodyAttacks send bodies that are large, slow or incomplete.
func (c *cluster) bodyAttacks(ns string) []attack {
	var (
		noBulk  = put(ns+"/bulk", "[").lacking(maxBulk - 1)
		noValue = put(ns+"/values/k", "").lacking(maxValue)
		noKeys  = post(ns+"/bulk/get", "").lacking(1 << 20)
		bulk    = put(ns+"/bulk", largestBulk())
		value   = put(ns+"/values/k", swelling(maxValue-1))
		chunked = request{method: "PUT", path: bulk.path, body: fmt.Sprintf("%x\r\n%s", maxBulk, bulk.body[:40<<20]), chunked: true}
	)
	return []attack{
		{name: "body/unsent", tokens: c.writers, conns: 200, rate: 10, play: ask(noBulk, noValue, noKeys)},
		{name: "body/unsent-small", tokens: c.writers, conns: 500, rate: 20, play: ask(noValue.lacking(8<<10), noKeys.lacking(1<<10))},
		{name: "body/drip", tokens: c.writers, conns: 100, rate: 5, play: trickle(1, noValue)},
		{name: "body/trickle", tokens: c.writers, conns: 20, rate: 1, play: trickle(128<<10, noBulk)},
		{name: "body/chunked", tokens: c.writers, conns: 4, rate: 0.1, play: ask(chunked)},
		{name: "body/bulk-unfinished", tokens: c.writers, conns: 4, rate: 0.1, play: ask(bulk.lacking(1))},
		// These two reach the disk, with at most 250 MB a minute.
		{name: "body/value-unfinished", tokens: c.writers, conns: 4, rate: 0.1, play: ask(value.lacking(1))},
		{name: "body/bulk", tokens: c.writers, conns: 2, rate: 1.0 / 60, play: ask(bulk)},
	}
}

// parserAttacks send bodies that grow when they are parsed, or quoted in an error. None of them is
// stored.
func (c *cluster) parserAttacks(ns string) []attack {
	const multipart = "Content-Type: multipart/form-data; boundary=b"
	var (
		emptyKeys = `{"keys":[` + strings.Repeat(`"",`, 340_000) + `""]}`
		manyKeys  = ask(post(ns+"/bulk/get", emptyKeys), post("/bulk/get", emptyKeys).with(inHostile))
		notUTF8   = post(ns+"/bulk/get", `{"keys":["k"],"type":"`+strings.Repeat("\xff", 1_000_000)+`"}`)
		nested    = post(ns+"/bulk/get", `{"x":`+strings.Repeat("[", 9999))
		manyItems = put(ns+"/bulk", "["+strings.Repeat("{},", 9999)+"{}]")
		longPart  = put(ns+"/values/k", "--b\r\nX: "+swelling(9<<20)).with(multipart).lacking(1)
		manyLines = put(ns+"/values/k", "--b\r\n"+series(9000, "%x:", "\r\n")).with(multipart).lacking(1)
		badPart   = put(ns+"/values/k", "--b\r\n"+swelling(4<<20)+"\r\n\r\n").with(multipart)
	)
	// huge returns a bulk put that consists almost entirely of one JSON token.
	digits := strings.Repeat("1", maxBulk-100)
	huge := func(before, after string) tactic {
		r := put(ns+"/bulk", before).lacking(len(digits) + len(after))
		return func(c *conn) error { return c.ask(r.head(c.token), before, digits, after) }
	}
	return []attack{
		{name: "parser/keys", tokens: c.readers, conns: 50, rate: 1, play: manyKeys},
		{name: "parser/not-utf8", tokens: c.readers, conns: 50, rate: 1, play: unread(1, notUTF8)},
		{name: "parser/nested", tokens: c.readers, conns: 50, rate: 2, play: ask(nested)},
		{name: "parser/items", tokens: c.writers, conns: 50, rate: 2, play: ask(manyItems)},
		{name: "parser/field-name", tokens: c.writers, conns: 2, rate: 0.05, play: huge(`[{"\n`, `":0}]`)},
		{name: "parser/key", tokens: c.writers, conns: 2, rate: 0.04, play: huge(`[{"value":"","key":"\n`, `"}]`)},
		{name: "parser/number", tokens: c.writers, conns: 2, rate: 0.03, play: huge(`[{"key":"k","value":"","expiration":`, `}]`)},
		{name: "parser/metadata", tokens: c.writers, conns: 2, rate: 0.02, play: huge(`[{"key":"k","value":"","metadata":"`, `"}]`)},
		{name: "parser/part-header", tokens: c.writers, conns: 100, rate: 1, play: ask(longPart)},
		{name: "parser/part-lines", tokens: c.writers, conns: 100, rate: 3, play: ask(manyLines)},
		{name: "parser/part-echo", tokens: c.writers, conns: 30, rate: 0.5, play: unread(1, badPart)},
	}
}

// responseAttacks ask for much, and read little or nothing.
func (c *cluster) responseAttacks(ns string) []attack {
	var (
		bulk               = post(ns+"/bulk/get", `{"keys":["large"]}`)
		closing            = get(ns + "/values/medium").with("Connection: close") // stays in the kernel after the close
		onAdmin, onMonitor = []port{admin}, []port{monitor}
	)
	return []attack{
		{name: "response/list", tokens: c.readers, conns: 150, rate: 3, play: unread(4, get(ns+"/keys"))},
		{name: "response/binding-list", tokens: c.readers, conns: 50, rate: 1, play: unread(4, get("/").with(inHostile))},
		{name: "response/namespaces", tokens: c.writers, conns: 50, rate: 1, play: unread(10, get(namespaces+"?per_page=1000"))},
		{name: "response/bulk", tokens: c.readers, conns: 30, rate: 1, play: unread(1, bulk)},
		{name: "response/bulk-slow", tokens: c.readers, conns: 12, rate: 1, play: ask(bulk).then(readSlowly(128 << 10))},
		{name: "response/value", tokens: c.readers, conns: 300, rate: 5, play: unread(1, get(ns+"/values/large"))},
		{name: "response/pipeline", tokens: c.readers, conns: 300, rate: 5, play: unread(100, get(ns+"/values/small"))},
		{name: "response/closed", tokens: c.readers, conns: 1200, rate: 15, play: unread(1, closing)},
		{name: "response/admin-list", ports: onAdmin, tokens: c.readers, conns: 50, rate: 1, play: unread(4, get("/admin/v1"+ns+"/keys"))},
		{name: "response/conflicts", ports: onAdmin, tokens: c.readers, conns: 100, rate: 1, play: unread(4, get(client.ConflictsPath))},
		{name: "response/status", ports: onAdmin, tokens: c.scrapers, conns: 30, rate: 0.5, play: unread(1000, get(client.StatusPath))},
		{name: "response/web-ui", ports: onAdmin, tokens: c.scrapers, conns: 1100, rate: 15, play: unread(30, get("/page.js"))},
		{name: "response/metrics", ports: onMonitor, tokens: c.scrapers, conns: 30, rate: 1, play: unread(200, get("/metrics"))},
	}
}
