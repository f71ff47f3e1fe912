package adminrpc

import (
	"encoding/base64"
	"slices"
	"strings"
)

// The number of items on a page when the request sets no size, and the upper limit.
const (
	DefaultPageSize = 100
	MaxPageSize     = 1000
)

// PageRequest is implemented by the request message of every list method.
type PageRequest interface {
	GetPageSize() int32
	GetPageToken() string
}

// ParsePage returns the page size to use and the position that was passed to
// [PageToken]. The position is empty for the first page.
func ParsePage(req PageRequest) (size int, position string, err error) {
	size = min(int(req.GetPageSize()), MaxPageSize)
	if size < 0 {
		return 0, "", Invalidf("page_size is negative")
	}
	if size == 0 {
		size = DefaultPageSize
	}
	raw, err := base64.RawURLEncoding.DecodeString(req.GetPageToken())
	if err != nil {
		return 0, "", Invalidf("page_token is malformed")
	}
	return size, string(raw), nil
}

// PageToken encodes a position in a list, typically the last key of a page, as an
// opaque token.
func PageToken(position string) string { return base64.RawURLEncoding.EncodeToString([]byte(position)) }

// Paginate sorts items by key, in place, and returns the requested page and the
// token of the next one. Keys must be unique and not empty. Because the token holds
// a key and not an index, changes to the list between calls do not shift the pages.
func Paginate[T any](req PageRequest, items []T, key func(T) string) (page []T, nextToken string, err error) {
	size, after, err := ParsePage(req)
	if err != nil {
		return nil, "", err
	}
	slices.SortFunc(items, func(a, b T) int { return strings.Compare(key(a), key(b)) })
	start, found := slices.BinarySearchFunc(items, after, func(item T, k string) int { return strings.Compare(key(item), k) })
	if found {
		start++
	}
	if page = items[start:]; len(page) <= size {
		return page, "", nil
	}
	return page[:size], PageToken(key(page[size-1])), nil
}

// AllPages calls fetch with successive page tokens and returns the items of all pages.
func AllPages[T any](fetch func(token string) (items []T, nextToken string, err error)) ([]T, error) {
	var all []T
	for token := ""; ; {
		items, next, err := fetch(token)
		if err != nil {
			return nil, err
		}
		all = append(all, items...)
		if next == "" {
			return all, nil
		}
		token = next
	}
}
