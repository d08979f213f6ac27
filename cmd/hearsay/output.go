package main

import (
	"cmp"
	"encoding/json"
	"encoding/json/jsontext"
	jsonv2 "encoding/json/v2"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/dustin/go-humanize/english"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"golang.org/x/term"

	"hearsay/cmd/internal/command"
	"hearsay/node/io/bounded"
	"hearsay/node/security/secret"
)

// A choice is a flag with a fixed set of values.
type choice struct {
	value   string
	allowed []string
}

func (c *choice) String() string { return c.value }
func (c *choice) Type() string   { return strings.Join(c.allowed, "|") }

func (c *choice) Set(s string) error {
	if !slices.Contains(c.allowed, s) {
		last := len(c.allowed) - 1
		return fmt.Errorf("want %s or %s", strings.Join(c.allowed[:last], ", "), c.allowed[last])
	}
	c.value = s
	return nil
}

// addChoice adds a choice flag and returns its value. The first allowed value is the default.
func addChoice(cmd *cobra.Command, name, shorthand, usage string, allowed ...string) *string {
	c := &choice{value: allowed[0], allowed: allowed}
	cmd.Flags().VarP(c, name, shorthand, usage)
	completeFlag(cmd, name, cobra.FixedCompletions(allowed, cobra.ShellCompDirectiveNoFileComp))
	return &c.value
}

func addOutput(cmd *cobra.Command, formats ...string) *string {
	return addChoice(cmd, "output", "o", "format of the result", formats...)
}

func outputFormat(cmd *cobra.Command) string { return cmd.Flag("output").Value.String() }

// printResult prints result in the format of --output. If its text is empty, it prints nothing. It
// hides secrets, because a result may repeat a secret that was given in place of a name.
func printResult(cmd *cobra.Command, result fmt.Stringer) error {
	return printTo(secret.Writer{To: cmd.OutOrStdout()}, outputFormat(cmd), result)
}

// printData is like printResult, but hides nothing. It is for stored keys and values, and for a new
// token.
func printData(cmd *cobra.Command, result fmt.Stringer) error {
	return printTo(cmd.OutOrStdout(), outputFormat(cmd), result)
}

func printTo(w io.Writer, format string, result fmt.Stringer) error {
	if format == "json" {
		return json.NewEncoder(w).Encode(result)
	}
	text := result.String()
	if text == "" {
		return nil
	}
	_, err := fmt.Fprintln(w, text)
	return err
}

// printListing is like printData. But if standard output is a pipe or a file and --output is not
// set, it prints JSON in wrangler's format, because existing scripts parse that.
func printListing(cmd *cobra.Command, result fmt.Stringer) error {
	if cmd.Flag("output").Changed || isTerminal(cmd.OutOrStdout()) {
		return printData(cmd, result)
	}
	// Escapes could make metadata too long to be written back.
	text, err := jsonv2.Marshal(result, json.DefaultOptionsV1(), jsontext.EscapeForHTML(false), jsontext.EscapeForJS(false))
	if err != nil {
		return err
	}
	_, err = cmd.OutOrStdout().Write(append(bounded.Indent(text), '\n'))
	return err
}

func isTerminal(w io.Writer) bool {
	f, ok := unescaped(w).(*os.File)
	if !ok {
		return false
	}
	info, err := f.Stat()
	return err == nil && info.Mode()&os.ModeCharDevice != 0
}

// terminalWidth returns the number of columns of w, or 0 if w is no terminal.
func terminalWidth(w io.Writer) int {
	f, ok := unescaped(w).(*os.File)
	if !ok {
		return 0
	}
	columns, _, err := term.GetSize(int(f.Fd()))
	if err != nil {
		return 0
	}
	return columns
}

// maxAligned is the number of bytes that an aligned row may have before its last cell. Otherwise
// one long key would add its length to every row.
const maxAligned = 256

// table aligns the columns of rows, whose cells are separated by tabs.
func table(rows []string) string {
	var b strings.Builder
	w := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	for _, line := range rows {
		if strings.LastIndexByte(line, '\t') > maxAligned {
			line = strings.ReplaceAll(line, "\t", "  ")
		}
		fmt.Fprintln(w, line)
	}
	_ = w.Flush() // writing to memory cannot fail
	return strings.TrimSuffix(b.String(), "\n")
}

// separators spells out the characters with which a cell could forge further cells or rows.
var separators = strings.NewReplacer("\t", `\t`, "\n", `\n`)

// row joins cells into one row for table.
func row(cells ...any) string {
	texts := make([]string, len(cells))
	for i, cell := range cells {
		texts[i] = separators.Replace(string(escape(fmt.Append(nil, cell))))
	}
	return strings.TrimRight(strings.Join(texts, "\t"), "\t")
}

// newTicker returns a function that prints a line to standard error, at most once a second.
func newTicker(cmd *cobra.Command) func(format string, args ...any) {
	last := time.Now()
	return func(format string, args ...any) {
		if time.Since(last) >= time.Second {
			last = time.Now()
			fmt.Fprintf(cmd.ErrOrStderr(), format+"\n", args...)
		}
	}
}

// plural returns n followed by the noun, as in "1 key" or "2000 keys". Unlike english.Plural, it
// groups no digits, so that scripts can read the number.
func plural[N int | uint64](n N, noun string) string {
	return fmt.Sprintf("%d %s", n, english.PluralWord(int(n), noun, ""))
}

func milliseconds(d time.Duration) float64 { return float64(d.Microseconds()) / 1e3 }

// programName returns the word with which a command for the user to copy begins. That is the path
// by which this program was called, because it may not be in the PATH.
func programName() string {
	if filepath.Base(os.Args[0]) == "hearsay" {
		return command.Quote(os.Args[0])
	}
	return "hearsay" // the binary has another name, as in a test
}

func didYouMean(similar []string) string {
	if len(similar) == 0 {
		return ""
	}
	return "; did you mean " + strings.Join(similar, " or ") + "?"
}

// similarCommands returns the commands named word at any depth, shortest path first. If there are
// none, it returns the commands with a similar name in the nearest group.
func similarCommands(cmd *cobra.Command, word string) []string {
	var found []string
	var visit func(*cobra.Command)
	visit = func(group *cobra.Command) {
		for _, c := range group.Commands() {
			if c.Name() == word || slices.Contains(c.SuggestFor, word) {
				found = append(found, "'"+c.CommandPath()+"'")
			}
			visit(c)
		}
	}
	visit(cmd)
	slices.SortStableFunc(found, func(a, b string) int { return cmp.Compare(len(a), len(b)) })
	if found != nil {
		return found
	}
	for _, name := range cmd.SuggestionsFor(word) {
		found = append(found, "'"+cmd.CommandPath()+" "+name+"'")
	}
	for _, c := range cmd.Commands() {
		if found == nil {
			found = similarCommands(c, word)
		}
	}
	return found
}

// maxTypos is the greatest edit distance at which a name is suggested for a mistyped word.
const maxTypos = 2

// similar returns those of names that the user may have meant by word. It borrows the matching of
// cobra's commands.
func similar(word string, names []string) []string {
	all := &cobra.Command{SuggestionsMinimumDistance: maxTypos}
	for _, name := range names {
		if !strings.Contains(name, " ") { // cobra takes the first word of Use as the name
			all.AddCommand(&cobra.Command{Use: name, Run: func(*cobra.Command, []string) {}})
		}
	}
	return all.SuggestionsFor(word)
}

func similarFlags(cmd *cobra.Command, word string) []string {
	var names []string
	cmd.Flags().VisitAll(func(f *pflag.Flag) {
		if !f.Hidden {
			names = append(names, "--"+f.Name)
		}
	})
	return similar("--"+word, names)
}
