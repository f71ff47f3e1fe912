package adminrpc

import (
	"context"
	"encoding/base64"
	"encoding/binary"
	"hash/crc32"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// The number of items on a page when the request sets no size, and the upper limit.
const (
	DefaultPageSize = 100
	MaxPageSize     = 1000
)

// PageRequest is implemented by the request message of every list method.
type PageRequest interface {
	proto.Message
	GetPageSize() int32
	GetPageToken() string
}

// ParsePage returns the page size to use and the position that was passed to
// [PageToken]. The position is empty for the first page. It fails if the token was issued for another
// method or other filters.
func ParsePage(req PageRequest) (size int, position string, err error) {
	size = min(int(req.GetPageSize()), MaxPageSize)
	if size < 0 {
		return 0, "", Invalidf("page_size is negative")
	}
	if size == 0 {
		size = DefaultPageSize
	}
	if req.GetPageToken() == "" {
		return size, "", nil
	}
	raw, err := base64.RawURLEncoding.DecodeString(req.GetPageToken())
	if err != nil || len(raw) < crc32.Size || PageToken(req, string(raw[crc32.Size:])) != req.GetPageToken() {
		return 0, "", Invalidf("page_token does not belong to this list").WithHint("repeat the request of the previous page, changing only page_token and page_size")
	}
	return size, string(raw[crc32.Size:]), nil
}

// PageToken encodes a position in the list that req selects, typically the last key of a page, as
// an opaque token. The token starts with a checksum of the request's type, its filters and the
// position. The checksum detects mistakes and is not a signature: a caller may read every page.
func PageToken(req PageRequest, position string) string {
	list := proto.Clone(req).ProtoReflect()
	fields := list.Descriptor().Fields()
	list.Clear(fields.ByName("page_size"))
	list.Clear(fields.ByName("page_token"))
	// Marshaling fails only for invalid UTF-8, which a decoded request does not contain.
	b, _ := proto.MarshalOptions{Deterministic: true}.MarshalAppend([]byte(list.Descriptor().FullName()), list.Interface())
	token := binary.BigEndian.AppendUint32(nil, crc32.ChecksumIEEE(append(b, position...)))
	return base64.RawURLEncoding.EncodeToString(append(token, position...))
}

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
	return page[:size], PageToken(req, key(page[size-1])), nil
}

type pageResponse interface{ GetNextPageToken() string }

// ListAll calls a list method for every page. It does not modify req.
func ListAll[Req proto.Message, Resp pageResponse, T any](
	ctx context.Context, list func(context.Context, Req) (Resp, error), req Req, items func(Resp) []T,
) ([]T, error) {
	req = proto.CloneOf(req)
	m := req.ProtoReflect()
	m.Set(m.Descriptor().Fields().ByName("page_size"), protoreflect.ValueOfInt32(MaxPageSize))
	var all []T
	for token := ""; ; {
		m.Set(m.Descriptor().Fields().ByName("page_token"), protoreflect.ValueOfString(token))
		resp, err := list(ctx, req)
		if err != nil {
			return nil, err
		}
		all = append(all, items(resp)...)
		if token = resp.GetNextPageToken(); token == "" {
			return all, nil
		}
	}
}
