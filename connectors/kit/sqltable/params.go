package sqltable

import (
	"cmp"
	"encoding/hex"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/sqlkit"
	"github.com/entente-sync/entente/crdt/value/literal"
)

// dateText matches a date or a time, including MySQL's zero dates.
var dateText = regexp.MustCompile(`^\d{4}-\d\d-\d\d([ T][\d:.+-]+)?$`)

// param converts the text of a column to a parameter. It rejects the texts that a database would
// silently round or store with another type.
func (l *Layout) param(c *sqlkit.Column, raw []byte) (any, error) {
	if raw == nil {
		return nil, nil //nolint:nilnil // NULL
	}
	text, valid := string(raw), true
	if convert := l.Details[c.Name].Param; convert != nil {
		return convert(text)
	}
	switch c.Kind {
	case sqlkit.Int, sqlkit.Bool:
		if n, err := strconv.ParseInt(text, 10, 64); err == nil {
			return n, nil
		}
		if n, err := strconv.ParseUint(text, 10, 64); err == nil {
			return n, nil
		}
		if b, err := strconv.ParseBool(text); err == nil && c.Kind == sqlkit.Bool {
			return b, nil
		}
		valid = false
	case sqlkit.Bytes:
		digits, ok := strings.CutPrefix(text, `\x`)
		if b, err := hex.DecodeString(digits); ok && err == nil {
			return b, nil
		}
		valid = false
	case sqlkit.Decimal:
		valid = literal.IsFinite(text)
	case sqlkit.Date, sqlkit.Timestamp, sqlkit.TimestampTZ:
		valid = dateText.MatchString(text)
	case sqlkit.Enum: // another label may have just been added
		valid = slices.Contains(c.Labels, text) || !isTakenForLabel(text, c.Labels)
	default:
	}
	if !valid {
		return nil, sqlkit.Problem(connectors.ClassInvalid, c.Name, sqlkit.MessageBadValue)
	}
	return text, nil
}

// isTakenForLabel reports whether MySQL would store one of the labels for a text that is none: a number is a
// position, and the comparison may ignore case and trailing spaces.
func isTakenForLabel(text string, labels []string) bool {
	if _, err := strconv.Atoi(strings.TrimSpace(text)); err == nil {
		return true
	}
	return slices.ContainsFunc(labels, func(label string) bool { return strings.EqualFold(label, strings.TrimRight(text, " ")) })
}

// columnText converts what the driver returned for a column to the text that its Codec reads.
func columnText(c *sqlkit.Column, raw []byte) []byte {
	if c.Kind == sqlkit.Bytes && raw != nil && c.ColumnType().Dialect != sqlkit.SQLite { // whose query does this
		return hex.AppendEncode([]byte(`\x`), raw)
	}
	return raw
}

// KeyOf returns the key that has the values of the columns in r, as the driver returns them.
func KeyOf(columns []*sqlkit.Column, r Row) connectors.Key {
	parts := make([]string, len(columns))
	for i, c := range columns {
		parts[i] = string(columnText(c, r[i]))
	}
	return connectors.JoinKey(parts)
}

// keyParams converts a key to parameters for the columns. It reports false if no row can have the key.
func (l *Layout) keyParams(columns []*sqlkit.Column, key connectors.Key) ([]any, bool) {
	parts, ok := sqlkit.SplitKey(key, len(columns))
	if !ok {
		return nil, false
	}
	params := make([]any, len(parts))
	for i, part := range parts {
		var err error
		if params[i], err = l.param(columns[i], []byte(part)); err != nil {
			if !l.typeless {
				return nil, false
			}
			params[i] = part
		}
	}
	return params, true
}

// placeholder returns the parameter with which a column is compared.
func (l *Layout) placeholder(c *sqlkit.Column) string {
	return cmp.Or(l.Details[c.Name].Placeholder, "?")
}

// Match returns the condition that the columns have one of the keys. A collation may make it match
// other spellings of a key too.
func (l *Layout) Match(columns []*sqlkit.Column, keys ...connectors.Key) (condition string, args []any) {
	for _, key := range keys {
		params, _ := l.keyParams(columns, key)
		args = append(args, params...)
	}
	switch {
	case len(args) == 0:
		return "1 = 0", nil
	case len(columns) == 1:
		return columns[0].Quoted + " IN (" + repeat(l.placeholder(columns[0]), ", ", len(args)) + ")", args
	}
	terms := make([]string, len(columns))
	for i, c := range columns {
		terms[i] = c.Quoted + " = " + l.placeholder(c)
	}
	return "(" + repeat(strings.Join(terms, " AND "), " OR ", len(args)/len(columns)) + ")", args
}

// after returns the condition that a row's key is greater than key. MySQL would not use an index for
// a comparison of rows.
func (l *Layout) after(key connectors.Key) (condition string, args []any, ok bool) {
	if key == "" {
		return "1 = 1", nil, true
	}
	params, ok := l.keyParams(l.Key, key)
	if !ok {
		return "", nil, false
	}
	last := len(params) - 1
	condition, args = l.Key[last].Quoted+" > "+l.placeholder(l.Key[last]), params[last:]
	for i := last - 1; i >= 0; i-- {
		condition = fmt.Sprintf("%[1]s >= %[2]s AND (%[1]s > %[2]s OR %[3]s)", l.Key[i].Quoted, l.placeholder(l.Key[i]), condition)
		args = append([]any{params[i], params[i]}, args...)
	}
	return condition, args, true
}
