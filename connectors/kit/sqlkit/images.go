package sqlkit

import (
	"context"
	"hash/maphash"
	"slices"
	"time"

	"github.com/entente-sync/entente/connectors"
)

// This file finds when each column of a row got its value. A row is always read from its table, so it may be newer than the
// entries of the log that have arrived, or older. The time of an entry therefore counts only for the very value that was read.
//
// The entries are those that a [Subscription] still holds. The agent has stored what it needs of the earlier ones.

// A ValueDigest identifies the text of a column within one process.
type ValueDigest uint64

const (
	// KeptValue stands for a column that an entry has left as it was.
	KeptValue ValueDigest = iota
	// OtherValue stands for a new value that the log has in another form than a query returns.
	OtherValue
	nullValue
)

var valueSeed = maphash.MakeSeed()

// DigestValue returns the digest of a column's text, which is nil for NULL.
func DigestValue(text []byte) ValueDigest {
	if text == nil {
		return nullValue
	}
	return max(ValueDigest(maphash.Bytes(valueSeed, text)), nullValue+1)
}

// An Image is the row that one entry of the log has stored.
type Image struct {
	Key connectors.Key
	// Values has a digest for each of Columns.
	Columns []string
	Values  []ValueDigest
	// At and Uncertainty are as in connectors.FieldEdit.
	At          time.Time
	Uncertainty time.Duration
}

// Images has the images of some rows, oldest first. The zero value has none.
type Images struct {
	byKey map[connectors.Key][]*Image
	// partial means that the log may have later entries, which the stream has no room for yet.
	partial bool
}

// Images returns what s holds about the rows with the given keys. imageOf returns the image of a change, or nil. s may be nil.
func (s *Subscription[P, T, C]) Images(keys []connectors.Key, imageOf func(*C) *Image) Images {
	if s == nil {
		return Images{}
	}
	s.feed.mu.Lock()
	changes, partial := s.changes, s.stream == nil || s.stream.stalled
	s.feed.mu.Unlock()
	if len(changes) == 0 {
		return Images{}
	}
	byKey := make(map[connectors.Key][]*Image, len(keys))
	for _, key := range keys {
		byKey[key] = nil
	}
	for i := range changes { // the stream only appends, so these need no lock
		if image := imageOf(&changes[i].Change); image != nil {
			if earlier, wanted := byKey[image.Key]; wanted {
				byKey[image.Key] = append(earlier, image)
			}
		}
	}
	return Images{byKey, partial}
}

// CatchUp waits briefly until the stream has passed target, or has no room for more. A row that is read afterward then finds the
// entries that follow its page too. It returns early if ctx ends, which the caller's next query reports.
func (s *Subscription[P, T, C]) CatchUp(ctx context.Context, target P) {
	s.feed.mu.Lock()
	defer s.feed.mu.Unlock()
	isBehind := func() bool {
		return s.stream != nil && s.stream.prompt != nil && !s.stream.stalled && s.stream.sent.Before(target)
	}
	if !isBehind() {
		return
	}
	prompt := s.stream.prompt
	s.feed.mu.Unlock()
	prompt()
	s.feed.mu.Lock()
	for deadline := time.Now().Add(catchUpTimeout); isBehind(); {
		if inTime, _ := s.feed.wait(ctx, deadline); !inTime {
			return
		}
	}
}

// Edits returns connectors.Record.Edits for the selected columns of a row that was read. texts has the text of each of columns.
func (m Images) Edits(key connectors.Key, columns []*Column, texts Row, sel connectors.Selection) (edits []connectors.FieldEdit) {
	images := m.byKey[key]
	if len(images) == 0 {
		return nil
	}
	for i, c := range columns {
		if image := m.origin(images, i, c.Name, texts[i]); image != nil && sel.HasField(c.Name) {
			edits = append(edits, connectors.FieldEdit{Field: c.Name, At: image.At, Uncertainty: image.Uncertainty})
		}
	}
	return edits
}

// origin returns the last of images that has changed a column to text, or nil. index is the column's likely position.
func (m Images) origin(images []*Image, index int, column string, text []byte) (found *Image) {
	read, before := KeptValue, KeptValue
	for _, image := range images {
		if index < 0 || index >= len(image.Columns) || image.Columns[index] != column {
			index = slices.Index(image.Columns, column)
		}
		if index < 0 || image.Values[index] == KeptValue {
			continue
		}
		if read == KeptValue {
			read = DigestValue(text)
		}
		now := image.Values[index]
		if now == read && now != before || now == OtherValue && !m.partial {
			found = image
		}
		before = now
	}
	return found
}
