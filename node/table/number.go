package table

import (
	"errors"
	"math"
	"slices"
	"strconv"
	"strings"
)

// missing has what access logs, spreadsheets, R, pandas and databases write for no value.
var missing = []string{"", "-", "–", "—", "NA", "N/A", "n/a", "#N/A", "NaN", "nan", "None", "NULL", "null", `\N`}

// IsMissing reports whether a cell stands for no value.
func IsMissing(cell string) bool { return slices.Contains(missing, cell) }

// The errors of numbers.
var (
	ErrNotANumber = errors.New("not a number")
	ErrAmbiguous  = errors.New("which may have a separator of thousands: save the numbers without one")
)

// Decimal returns a number with a decimal point in place of a decimal comma. In 1,250 the comma
// counts as decimal only if semicolons separate the cells, as they do where that is the custom.
func (r *Reader) Decimal(cell string) (string, error) {
	if !strings.Contains(cell, ",") {
		return cell, nil
	}
	if strings.Count(cell, ",") > 1 || strings.Contains(cell, ".") || (r.records.Comma != ';' && mayBeGrouped(cell, ",")) {
		return "", ErrAmbiguous
	}
	return strings.Replace(cell, ",", ".", 1), nil
}

// mayBeGrouped reports whether the mark in a number may separate the thousands from the rest.
func mayBeGrouped(cell, mark string) bool {
	before, after, _ := strings.Cut(cell, mark)
	isDigits := strings.Trim(before+after, "0123456789") == ""
	return isDigits && len(after) == 3 && len(before) >= 1 && len(before) <= 3 && before[0] != '0'
}

// Number returns the finite number in a cell, such as 85.5, 85,5 or 4E+02.
func (r *Reader) Number(cell string) (float64, error) {
	if strings.Trim(cell, "0123456789.,eE+-") != "" {
		return 0, ErrNotANumber
	}
	text, err := r.Decimal(cell)
	if err != nil {
		return 0, err
	}
	number, err := strconv.ParseFloat(text, 64)
	if err != nil {
		return 0, ErrNotANumber
	}
	return number, nil
}

// Whole is like Number for a whole number, which may be written as 400.0.
func (r *Reader) Whole(cell string) (float64, error) {
	if mayBeGrouped(cell, ".") || mayBeGrouped(cell, ",") {
		return 0, ErrAmbiguous
	}
	number, err := r.Number(cell)
	if number != math.Trunc(number) {
		return 0, ErrNotANumber
	}
	return number, err
}
