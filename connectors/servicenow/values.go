package servicenow

import (
	"errors"
	"fmt"
	"html"
	"regexp"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/schema"
	"github.com/entente-sync/entente/crdt/value"
)

// maxLineLength is the longest string field that forms show as a single line.
const maxLineLength = 255

// typeOf returns the kind and codec for a row of sys_dictionary. ok is false for types
// that cannot be synced, such as passwords. Person fields hold a sys_id at this level.
func typeOf(e row, lineage []string) (f schema.Field, ok bool) {
	f.Kind, f.Codec = connectors.FieldText, textCodec(e.number("max_length"))
	switch e["internal_type"] {
	case "journal", "journal_input", "journal_list", "password", "password2", "glide_encrypted", "variables", "glide_var":
		return f, false
	case "html", "translated_html":
		f.Kind, f.Format, f.MaxLength = connectors.FieldRichText, connectors.FormatHTML, e.number("max_length")
	case "integer", "longint", "decimal", "float", "percent_complete":
		f.Kind, f.Codec = connectors.FieldNumber, asString(schema.CodecOf(connectors.FieldNumber))
	case "boolean":
		f.Kind, f.Codec = connectors.FieldBool, asString(schema.Codec{Decode: decodeBool, Encode: schema.CodecOf(connectors.FieldBool).Encode})
	case "glide_date":
		f.Kind, f.Codec = connectors.FieldDate, asString(schema.CodecOf(connectors.FieldDate))
	case "glide_date_time", "due_date":
		f.Kind, f.Codec = connectors.FieldTime, asString(schema.Time(time.DateTime))
	case "glide_list":
		f.Kind, f.Codec = connectors.FieldSet, schema.Codec{Decode: decodeList, Encode: encodeList}
		f.Syntax.Forbidden = ","
	case "reference":
		f.Codec = schema.Codec{Encode: encodeReference}
		if e["reference"] == "sys_user" {
			f.Kind = connectors.FieldPerson
		} else if slices.Contains(lineage, e["reference"]) {
			f.Kind = connectors.FieldRef
		}
	default:
		if f.MaxLength = e.number("max_length"); f.MaxLength > maxLineLength {
			f.Kind, f.Format = connectors.FieldRichText, connectors.FormatPlain
		}
		f.Syntax.SingleLine = f.Kind == connectors.FieldText && f.MaxLength > 0
	}
	return f, true
}

// asString adapts a codec to the Table API, where every value is a string and the empty
// string clears a field.
func asString(c schema.Codec) schema.Codec {
	return schema.Codec{Decode: c.Decode, Encode: func(v value.Value) (any, error) {
		raw, err := c.Encode(v)
		if raw == nil {
			return "", err
		}
		return fmt.Sprint(raw), nil
	}}
}

func textOf(v value.Value) (string, error) {
	if !v.IsNull() && v.Kind() != value.KindText {
		return "", fmt.Errorf("the value is %s, want text", v.Kind())
	}
	return v.AsText(), nil
}

func textCodec(maxLength int) schema.Codec {
	return schema.Codec{
		Decode: func(raw any) (value.Value, error) { return schema.Text(unescapeValue(fmt.Sprint(raw))), nil },
		Encode: func(v value.Value) (any, error) {
			text, err := textOf(v)
			escaped := escapeValue(text)
			if escaped != text && utf8.RuneCountInString(text) == maxLength {
				return nil, errors.New("the text starts with javascript: and leaves no room to escape that")
			}
			return escaped, err
		},
	}
}

// choiceCodec rejects unknown values, which ServiceNow would store or drop without an error.
func choiceCodec(values []string) schema.Codec {
	return schema.Codec{Encode: func(v value.Value) (any, error) {
		text, err := textOf(v)
		if v.Kind() == value.KindInt { // a map in YAML may leave out the quotes
			text, err = fmt.Sprint(v.AsInt()), nil
		}
		if text != "" && !slices.Contains(values, text) {
			return nil, errors.New("the value is not one of the field's active choices; use the choice's value, not its label")
		}
		return text, err
	}}
}

func decodeBool(raw any) (value.Value, error) {
	switch raw {
	case "":
		return value.Null(), nil
	case "true", "1": // sys_audit stores 0 and 1
		return value.Bool(true), nil
	case "false", "0":
		return value.Bool(false), nil
	}
	return value.Null(), errors.New("want true or false")
}

func encodeReference(v value.Value) (any, error) {
	id, err := textOf(v)
	if id != "" && !isID(id) {
		return nil, errors.New("want the sys_id of a record")
	}
	return id, err
}

func decodeList(raw any) (value.Value, error) {
	return connectors.SetOf(strings.Split(fmt.Sprint(raw), ",")), nil
}

var encodeList = schema.JoinedEncoder(",", isName, "an element is not a sys_id, an e-mail address or a plain name")

// ServiceNow runs a value that starts with "javascript:", clears a field that is set to
// NULL, and in journals renders HTML between [code] tags and notifies @[users].
// It has no escape syntax, so the
// connector inserts an invisible word joiner, and removes it when it reads the text.
const joiner = "\u2060"

var (
	specialValue = regexp.MustCompile(`(?i)^[\x{2060}\x00-\x20\x85\pZ]*(?:javascript:|null[\x00-\x20\x85\pZ]*$)`)
	codeTag      = regexp.MustCompile(`(?i)\[(\x{2060}*/?code\])`)
	escapedTag   = regexp.MustCompile(`(?i)\[\x{2060}(\x{2060}*/?code\])`)
	// mention matches a mention as the activity stream stores and displays it.
	mention        = regexp.MustCompile(`@\[(?:[0-9a-f]{32}:([^\[\]\n]+)|(\p{Lu}[\pL\pM .'-]+))\]`)
	mentionStart   = regexp.MustCompile(`@(\x{2060}*\[)`)
	escapedMention = regexp.MustCompile(`@\x{2060}(\x{2060}*\[)`)
	codeSection    = regexp.MustCompile(`(?is)\[code\](.*?)\[/code\]`)
)

func escapeValue(text string) string {
	if specialValue.MatchString(text) {
		return joiner + text
	}
	return text
}

func unescapeValue(text string) string {
	if specialValue.MatchString(text) {
		return strings.TrimPrefix(text, joiner)
	}
	return text
}

func escapeJournal(text string) string {
	return escapeValue(codeTag.ReplaceAllString(mentionStart.ReplaceAllString(text, "@"+joiner+"$1"), "["+joiner+"$1"))
}

// parseJournal returns a journal entry as plain text, or as HTML if it has [code] sections.
func parseJournal(stored string) (string, connectors.TextFormat) {
	stored = escapedMention.ReplaceAllString(mention.ReplaceAllString(unescapeValue(stored), "@$1$2"), "@$1")
	unescape := func(s string) string { return escapedTag.ReplaceAllString(s, "[$1") }
	sections := codeSection.FindAllStringSubmatchIndex(stored, -1)
	if sections == nil {
		return unescape(stored), connectors.FormatPlain
	}
	lines := strings.NewReplacer("\r\n", "<br>", "\n", "<br>")
	var out strings.Builder
	end := 0
	for _, s := range sections {
		out.WriteString(lines.Replace(html.EscapeString(unescape(stored[end:s[0]]))))
		out.WriteString(stored[s[2]:s[3]])
		end = s[1]
	}
	out.WriteString(lines.Replace(html.EscapeString(unescape(stored[end:]))))
	return out.String(), connectors.FormatHTML
}
