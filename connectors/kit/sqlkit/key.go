package sqlkit

import (
	"crypto/sha256"
	"encoding/hex"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/entente-sync/entente/connectors"
)

// JoinKey returns the key of a row from the texts of its key columns. They are
// separated by commas, and quoted as in Go if they are empty or contain a comma,
// a double quote, a carriage return or invalid UTF-8: 42, or eu,"Smith, J.".
func JoinKey(parts []string) connectors.Key {
	quoted := make([]string, 0, 4)
	for _, p := range parts {
		if p == "" || strings.ContainsAny(p, ",\"\r") || !utf8.ValidString(p) {
			p = strconv.Quote(p)
		}
		quoted = append(quoted, p)
	}
	return connectors.Key(strings.Join(quoted, ","))
}

// SplitKey reverses JoinKey. It reports false unless JoinKey returns key for
// some n parts.
func SplitKey(key connectors.Key, n int) ([]string, bool) {
	var parts []string
	for rest := string(key); rest != ""; rest = strings.TrimPrefix(rest, ",") {
		part, _, _ := strings.Cut(rest, ",")
		size := len(part)
		if rest[0] == '"' {
			quoted, err := strconv.QuotedPrefix(rest)
			if err != nil {
				return nil, false
			}
			part, _ = strconv.Unquote(quoted) // QuotedPrefix validated it
			size = len(quoted)
		}
		parts, rest = append(parts, part), rest[size:]
	}
	return parts, len(parts) == n && JoinKey(parts) == key
}

// Digest returns 12 hex digits that identify parts.
func Digest(parts ...string) string {
	sum := sha256.Sum256([]byte(strings.Join(parts, "\x00")))
	return hex.EncodeToString(sum[:6])
}
