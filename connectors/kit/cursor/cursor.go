// Package cursor encodes listing cursors and tracks positions in listings of the
// records that were updated since a time.
//
// Within connectors, it may import connectors and httpx.
package cursor

import (
	"encoding/json"
	"fmt"

	"github.com/entente-sync/entente/connectors"
)

// Encode returns a cursor that holds a version byte and position as JSON.
// position must be a plain struct that encoding/json can marshal.
func Encode(version byte, position any) connectors.Cursor {
	b, err := json.Marshal(position)
	if err != nil {
		// An empty cursor is rejected by the agent, which reports the connector.
		return nil
	}
	return append(connectors.Cursor{version}, b...)
}

// Page returns a page of items whose cursor is the encoded position.
func Page(items []connectors.Item, version byte, position any, more bool) connectors.Page {
	return connectors.Page{Items: items, Next: Encode(version, position), More: more}
}

// Decode reverses Encode. An empty cursor yields the zero T. A cursor of another
// version or a damaged one yields a ClassCursorExpired error for the connection
// named system, which makes the agent list all records again.
func Decode[T any](system string, version byte, c connectors.Cursor) (T, error) {
	var position, zero T
	switch {
	case len(c) == 0:
		return zero, nil
	case c[0] != version:
		return zero, Expired(system, fmt.Sprintf("the cursor has version %d, want %d", c[0], version))
	case json.Unmarshal(c[1:], &position) != nil:
		return zero, Expired(system, "the cursor is damaged")
	}
	return position, nil
}

// Expired returns a ClassCursorExpired error with the given reason.
func Expired(system, reason string) error {
	return &connectors.Error{Class: connectors.ClassCursorExpired, System: system, Op: "list", Message: reason}
}

// Advance returns one page of a listing. It decodes the cursor of q, and calls list to fill in the page and move the
// position past it. That position becomes the next cursor, unless list has set Page.Next.
func Advance[T any](system string, version byte, q connectors.Query, list func(*T, *connectors.Page) error) (page connectors.Page, err error) {
	position, err := Decode[T](system, version, q.Cursor)
	if err != nil {
		return page, err
	}
	if err := list(&position, &page); err != nil {
		return connectors.Page{}, err
	}
	if page.Next == nil {
		page.Next = Encode(version, &position)
	}
	return page, nil
}
