package wan_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"hearsay/node/wan"
)

func saved(t *testing.T, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "wan.csv")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

const listHeader = "from,to,rtt_ms\n"

func TestLoadReadsEveryLayout(t *testing.T) {
	for name, file := range map[string]string{
		"a list":                  listHeader + "# far\neast-us,sao-paulo,10\nsao-paulo,east-us,20.5\n",
		"a list with more":        "To;Probes;RTT (ms);From\nSão Paulo;3;10;East US\neast us;3;20,5;SaoPaulo\nEast US;3;1;East US\n",
		"a list with limits":      "from,to,rtt_ms,mbit_s\neast-us,sao-paulo,10,100\nsao-paulo,east-us,20.5,\n",
		"a square":                ",east-us,sao-paulo\neast-us,0,10\nsao-paulo,20.5,0\n",
		"a square with codes":     "Source\tUS (Ohio) east-us\tSA (sao-paulo)\nUS (Ohio) east-us\t2ms\t10ms\nSA (sao-paulo)\t20.5 ms\t3ms\n",
		"a square with a title":   "Latency, in ms, May\nby us\n\nSource,East US,São Paulo\nEast US,,10\nSão Paulo,20.5,-\nSource: probes\n",
		"a square with an index":  ",Source,East US,Sao Paulo\n0,East US,,10\n1,Sao Paulo,20.5,\n",
		"a square in other order": ",East US,Sao Paulo\nEast US,n/a,10\nSao Paulo,20.5\n",
		"a square in Markdown":    "| | East US | Sao Paulo |\n|---|--:|--:|\n| East US | | 10 |\n| Sao Paulo | 20.5 | |\n",
	} {
		m, err := wan.Load(saved(t, file))
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		there, _ := m.RTT("east-us", "sao-paulo")
		back, _ := m.RTT("sao-paulo", "east-us")
		if !slices.Equal(m.Regions(), []string{"east-us", "sao-paulo"}) || there != 10*time.Millisecond || back != 20500*time.Microsecond {
			t.Errorf("%s: the regions are %q, with %v there and %v back", name, m.Regions(), there, back)
		}
	}
}

func TestOneDirectionServesBoth(t *testing.T) {
	for _, file := range []string{listHeader + "a,b,10\n", ",a,b\na,,\nb,10,\n", ",a,b\na\nb,10\n", ",a,b\na,0,0\nb,10,0\n"} {
		m, err := wan.Load(saved(t, file))
		if err != nil {
			t.Fatal(err)
		}
		there, _ := m.RTT("a", "b")
		back, _ := m.RTT("b", "a")
		if there != 10*time.Millisecond || back != there {
			t.Errorf("%q has %v there and %v back, want 10ms", file, there, back)
		}
	}
}

func TestLoadNamesTheMistake(t *testing.T) {
	star := func(regions int) string {
		var rows strings.Builder
		for i := range regions - 1 {
			fmt.Fprintf(&rows, "hub,r%d,1\n", i)
		}
		return listHeader + rows.String()
	}
	for file, want := range map[string]string{
		"":                                     ":1: the file is empty",
		"a,b,10\nb,c,20\n":                     `:1: no line is a header with the columns from, to and rtt_ms`,
		"source,target,ms\na,b,10\n":           `this one is "source,target,ms"`,
		listHeader + "a,a,1\n":                 ":2: the file has no round trip",
		listHeader + "a,b,10\nb,a,fast\n":      `:3: the round trip from b to a is "fast", want milliseconds`,
		listHeader + "a,b,Inf\n":               `:2: the round trip from a to b is "Inf"`,
		listHeader + "a,b,-1\n":                `is "-1", want milliseconds from 0 to 60000`,
		listHeader + "a,b,60001\n":             `is "60001", want milliseconds`,
		listHeader + "a,b,\"1,250\"\n":         "separator of thousands",
		listHeader + "a,b,85,5\n":              ":2: the row has 4 cells",
		listHeader + "a,b,1\n# again\nA,B,2\n": ":4: the round trip from a to b is given twice",
		listHeader + ",a,1\n":                  `:2: a region is labeled ""`,
		listHeader + "a,b,1\nb,c,1\n":          "has no round trip between a and c",
		"from,to,rtt_ms,mbit_s\na,b,10,0\n":    `:2: mbit_s is "0"`,
		"from,to,rtt_ms,RTT ms\na,b,10,0\n":    ":1: the header has the column rtt_ms twice",
		",a,b,c\na,,1,\nb,1,,2\nc,,2,\n":       "has no round trip between a and c",
		",a,b\na,,1\nb,slow,\n":                `:3: the round trip from b to a is "slow"`,
		",a,b,c\na,0,#REF!,1\n":                `:2: the round trip from a to b is "#REF!"`,
		star(wan.MaxRegions):                   "has no round trip between r0 and r1",
		star(wan.MaxRegions + 1):               ":401: the file has more than 400 regions",
	} {
		if _, err := wan.Load(saved(t, file)); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("Load of %.60q: error %v, want one with %q", file, err, want)
		}
	}
	if _, err := wan.Load(filepath.Join(t.TempDir(), "none.csv")); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("Load of a missing file: %v, want %v", err, os.ErrNotExist)
	}
}

func TestRegionsThatAreLeftOutMayLackRoundTrips(t *testing.T) {
	m, err := wan.LoadFirst(saved(t, ",a,b,c\na,,1,\nb,1,,2\nc,,2,\n"), 2)
	if err != nil || !slices.Equal(m.Regions(), []string{"a", "b"}) {
		t.Errorf("LoadFirst has the regions %q and the error %v, want a and b", m.Regions(), err)
	}
}

// A name becomes part of paths and command lines.
func TestLabelsBecomeValidNames(t *testing.T) {
	for label, want := range map[string]string{
		"../thesis":                  "thesis",
		"$(rm x)":                    "rm-x",
		"EU (LONDON) EU-WEST-2":      "eu-west-2",
		"EU (London)\u00a0eu-west-2": "eu-west-2",
		"Iowa (us-central1)":         "us-central1",
		"Saint Jean-Baptiste":        "saint-jean-baptiste",
	} {
		if m, err := wan.Load(saved(t, listHeader+label+",b,10\n")); err != nil || m.Regions()[0] != want {
			t.Errorf("%q gives the regions %q and the error %v, want %s", label, m.Regions(), err, want)
		}
	}
}

func BenchmarkParse(b *testing.B) {
	for _, regions := range []int{40, wan.MaxRegions} {
		var file strings.Builder
		file.WriteString(listHeader)
		for i := range regions * regions {
			fmt.Fprintf(&file, "City %d,City %d,%d.5\n", i/regions, i%regions, i%300)
		}
		b.Run(fmt.Sprint(regions), func(b *testing.B) {
			b.SetBytes(int64(file.Len()))
			for b.Loop() {
				if _, err := wan.Parse(strings.NewReader(file.String())); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
