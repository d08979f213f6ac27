package requestlog

import (
	"errors"
	"fmt"
	"math"
	"strings"
	"time"

	"hearsay/node/table"
)

// dateLayouts has RFC 3339 and the forms that databases and spreadsheets give it. Package time
// accepts a fraction after the seconds of each. A date without a zone counts as UTC.
var dateLayouts = []string{
	time.RFC3339, "2006-01-02T15:04:05", "2006-01-02T15:04:05Z0700", "2006-01-02T15:04:05Z07", "2006-01-02T15:04:05 Z0700",
}

// instant returns the time in a cell, since 1970 or since any other origin.
func (p *parser) instant(cell string) (time.Duration, error) {
	if at, ok := parseDate(cell); ok {
		return at, nil
	}
	text, err := p.rows.Decimal(cell)
	if errors.Is(err, table.ErrAmbiguous) && strings.Trim(cell, "0123456789.,") == "" {
		return 0, fmt.Errorf("time is %.40q, %w", cell, err)
	}
	if at, ok := parseNumber(text); ok {
		return at, nil
	}
	if seconds, err := p.rows.Number(cell); err == nil && strings.ContainsAny(cell, "eE") && seconds >= 0 {
		const exactBelow = 1e6 // larger ones are Unix times, of which a spreadsheet shows six digits
		if seconds >= exactBelow {
			return 0, fmt.Errorf("time is %.40q, which may have been rounded: save the column with all its digits", cell)
		}
		return time.Duration(math.Round(seconds * float64(time.Second))), nil
	}
	return 0, fmt.Errorf("time is %.40q, want seconds or a Unix time, such as 1700000000.25, or a date such as 2026-01-31T08:00:00.25Z", cell)
}

func parseDate(cell string) (time.Duration, bool) {
	if !strings.Contains(cell, ":") {
		return 0, false
	}
	text := strings.Replace(strings.TrimSuffix(strings.ToUpper(cell), " UTC"), " ", "T", 1)
	for _, layout := range dateLayouts {
		if date, err := time.Parse(layout, text); err == nil {
			return time.Duration(date.UnixNano()), time.Unix(0, date.UnixNano()).Equal(date)
		}
	}
	return 0, false
}

// parseNumber tells the unit from the number of digits, which is right for Unix times from 1973 to
// 2262. It avoids floats, which have too few digits for nanoseconds.
func parseNumber(text string) (time.Duration, bool) {
	whole, _, _ := strings.Cut(text, ".")
	unit := "ns"
	switch digits := len(strings.TrimLeft(whole, "0")); {
	case digits <= 11:
		unit = "s"
	case digits <= 14:
		unit = "ms"
	case digits <= 17:
		unit = "us"
	}
	at, err := time.ParseDuration(text + unit)
	return at, err == nil && !strings.ContainsFunc(text, func(c rune) bool { return c != '.' && (c < '0' || c > '9') })
}
