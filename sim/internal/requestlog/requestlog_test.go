package requestlog_test

import (
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/text/encoding/unicode"

	"hearsay/sim"
	"hearsay/sim/consistency"
	"hearsay/sim/internal/requestlog"
)

const clean = `time,region,op,key,size,client
1767225600.100,fra,put,user:é,400,ann
1767225600.110,nyc,get,user:é,,ann
1767225600.400,nyc,delete,cart,,
`

func parse(text string) (*requestlog.Log, error) { return requestlog.Parse(strings.NewReader(text)) }

func TestLogAsPeopleSaveIt(t *testing.T) {
	want := []sim.Row{
		{Kind: consistency.Put, Key: "user:é", Size: 400},
		{At: 10 * time.Millisecond, Region: 1, Kind: consistency.Get, Key: "user:é"},
		{At: 300 * time.Millisecond, Region: 1, Kind: consistency.Delete, Key: "cart"},
	}
	with := func(pairs ...string) string { return strings.NewReplacer(pairs...).Replace(clean) }
	matching := func(pattern, by string) string { return regexp.MustCompile(pattern).ReplaceAllString(clean, by) }
	header, rows, _ := strings.Cut(clean, "\n")
	for name, text := range map[string]string{
		"clean":                    clean,
		"semicolons":               with(",", ";"),
		"decimal commas":           with(",", ";", ".", ","),
		"tabs":                     with(",", "\t"),
		"bars":                     with(",", " | "),
		"Windows":                  "\ufeff" + with("\n", "\r\n"),
		"Macintosh":                with("\n", "\r"),
		"UTF-16":                   sim.Must(unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(clean)),
		"padded cells":             with(",", " , ", "\n", "\u00a0\n"),
		"quotes everywhere":        matching(`[^,\n]+`, `"$0"`),
		"a title":                  "sep=,\nRequests \"of\" Monday, all regions,,,,\n\n" + clean,
		"empty rows":               with("\n", "\n,,,,,\n   \n"),
		"capitals":                 strings.ToUpper(header) + "\n" + strings.NewReplacer("nyc,get", "NYC,GET").Replace(rows),
		"an index column":          "," + matching(`(?m)^1`, "7,1"),
		"another order":            matching(`(?m)^([^,]*),(.*)$`, "$2,$1"),
		"quotes in another column": with("\n", `,a "b" c`+"\n"),
		"short rows":               with("cart,,", "cart"),
		"long rows":                with("ann", "ann,,"),
		"two files in one":         with("1767225600.400", header+"\n1767225600.400"),
		"pandas":                   with(",400,", ",400.0,"),
		"an exponent":              with(",400,", ",4E+02,"),
		"no values":                with("é,,", "é,-,", "cart,,", "cart,NA,NULL"),
		"RFC 3339":                 matching(`1767225600(\.\d+)`, "2026-01-01T01:00:00$1+01:00"),
		"Postgres":                 matching(`1767225600(\.\d+)`, "2026-01-01 00:00:00$1+00"),
		"BigQuery":                 matching(`1767225600(\.\d+)`, "2026-01-01 00:00:00$1 UTC"),
		"milliseconds":             with("600.", "600"),
		"microseconds":             matching(`600\.(\d+)`, "600${1}000"),
		"nanoseconds":              matching(`600\.(\d+)`, "600${1}000000"),
		"from the start":           with("1767225600.100", "1e-01", "1767225600", "0"),
	} {
		log, err := parse(text)
		if err != nil {
			t.Errorf("%s: %v", name, err)
		} else if !reflect.DeepEqual(log.Rows, want) || !slices.Equal(log.Clients, []int32{0, 0, requestlog.Anonymous}) {
			t.Errorf("%s: the rows are %+v of the clients %v", name, log.Rows, log.Clients)
		}
	}
}

func TestSpacesWithinQuotesArePartOfAKey(t *testing.T) {
	log := sim.Must(parse("time,region,op,key\n0,a,get, \" k \"\n"))
	if key := log.Rows[0].Key; key != " k " {
		t.Errorf("the key is %q", key)
	}
}

func TestBadLogIsRefusedWithItsLine(t *testing.T) {
	const header = "time,region,op,key,size\n"
	const first = header + "5,a,put,k,1\n"
	var manyRegions strings.Builder
	for i := range 400 {
		fmt.Fprintf(&manyRegions, "6,r%d,get,k,\n", i)
	}
	for want, log := range map[string]string{
		"1: the file is empty": "\n",
		`2: no line is a header with the columns time, region, op and key; this one is "time,region,key"`: "Monday\ntime,region,key\n",
		`this one is "10.0.0.1 - - \"GET /\" 200"`:                                                        `10.0.0.1 - - "GET /" 200`,
		"1: the header has the column key twice":                                                          "time,region,op,key,Key\n",
		"3: the times look like a spreadsheet's count of days":                                            header + "46053.30000023148,a,get,k,\n46053.30000046296,a,get,k,\n",
		"1: the log has no requests":                                                                      header,
		"2: a put needs the bytes of its value":                                                           "time,region,op,key,bytes\n0,a,put,k,1\n",
		`4: op is "set"`:                                                                                  first + "\n6,a,set,k,1\n",
		`3: time is "6m", want`:                                                                           first + "6m,a,get,k,\n",
		`3: time is "01/02/2026 08:00", want`:                                                             first + "01/02/2026 08:00,a,get,k,\n",
		`3: time is "20260101080000", want`:                                                               first + "20260101080000,a,get,k,\n",
		`3: time is "9999-01-01T00:00:00Z", want`:                                                         first + "9999-01-01T00:00:00Z,a,get,k,\n",
		`3: time is "1.76723E+12", which may have been`:                                                   first + "1.76723E+12,a,get,k,\n",
		`3: time is "6,250", which may have a separator`:                                                  first + "\"6,250\",a,get,k,\n",
		"3: time is more than 24 hours":                                                                   first + "86406,a,get,k,\n",
		"3: key has 0 bytes":                                                                              first + "6,a,get,,\n",
		"3: key has 513 bytes":                                                                            first + "6,a,get," + strings.Repeat("k", 513) + ",\n",
		`3: key is "\x1b[2J"`:                                                                             first + "6,a,get,\x1b[2J,\n",
		`3: key is "\xe9", want UTF-8`:                                                                    first + "6,a,get,\xe9,\n",
		`3: size is ""`:                                                                                   first + "6,a,put,k,\n",
		`3: size is "1.5", want`:                                                                          first + "6,a,put,k,1.5\n",
		`3: size is "1.000", which may have a separator`:                                                  first + "6,a,put,k,1.000\n",
		`3: size is "26214401"`:                                                                           first + "6,a,put,k,26214401\n",
		"3: the row has 6 cells, but the header only 5":                                                   first + "6,a,put,k,1,500\n",
		"3: a cell in quotes must end with a quote":                                                       first + "6,a,get,\"k,\n7,a,get,k\",\n",
		"3: the row is longer than 64 KiB":                                                                first + strings.Repeat("k", 64<<10+1),
		"402: the log has more than 400 regions":                                                          first + manyRegions.String(),
	} {
		if _, err := parse(log); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("the error is %v, want %s", err, want)
		}
	}
}

func BenchmarkParse(b *testing.B) {
	for name, time := range map[string]string{"seconds": "1767225600.100", "dates": "2026-01-01T00:00:00.1Z"} {
		text := "time,region,op,key,size,client\n" + strings.Repeat(time+",fra,put,user:7,400,ann\n", 100_000)
		b.Run(name, func(b *testing.B) {
			b.SetBytes(int64(len(text)))
			for b.Loop() {
				sim.Must(parse(text))
			}
		})
	}
}
