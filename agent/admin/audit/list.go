package audit

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"strconv"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// blockBytes is how much of the log is read at once.
const blockBytes = 128 << 10

// ListAuditEvents implements AuditService. A line that cannot be decoded is listed as an event
// without a time, regardless of the filters.
func (l *Log) ListAuditEvents(_ context.Context, req *adminv1.ListAuditEventsRequest) (*adminv1.ListAuditEventsResponse, error) {
	size, position, err := adminrpc.ParsePage(req)
	if err != nil {
		return nil, err
	}
	for name, t := range map[string]*timestamppb.Timestamp{"since": req.Since, "until": req.Until} {
		if t != nil && !t.IsValid() {
			return nil, adminrpc.Invalidf("%s is not a time between the years 1 and 9999", name)
		}
	}
	start, _ := strconv.ParseInt(position, 10, 64) // 0 for the first page
	resp := &adminv1.ListAuditEventsResponse{}
	f, err := os.Open(l.path)
	if errors.Is(err, fs.ErrNotExist) {
		return resp, nil
	}
	if err != nil {
		return nil, fmt.Errorf("read the audit log: %w", err)
	}
	defer f.Close()
	scan, filter := scanForward, newFilter(req)
	if req.NewestFirst {
		scan = scanBackward
	}
	err = scan(f, start, func(b []byte, offset int64) bool {
		if filter.excludesLine(b) {
			return true
		}
		event := decode(b, offset)
		if event.Time != nil && !filter.matches(event) {
			return true
		}
		if len(resp.Events) < size {
			resp.Events = append(resp.Events, event)
			return true
		}
		if req.NewestFirst {
			offset += int64(len(b))
		}
		resp.NextPageToken = adminrpc.PageToken(req, strconv.FormatInt(offset, 10))
		return false
	})
	if err != nil {
		return nil, fmt.Errorf("read the audit log: %w", err)
	}
	return resp, nil
}

// scanForward calls visit for each line from the offset start on, until visit returns false. It
// leaves out an incomplete last line, which may still be being written.
func scanForward(f *os.File, start int64, visit func(line []byte, offset int64) bool) error {
	if _, err := f.Seek(start, io.SeekStart); err != nil {
		return err
	}
	for lines := bufio.NewReaderSize(f, blockBytes); ; {
		b, err := lines.ReadBytes('\n')
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		if !visit(b, start) {
			return nil
		}
		start += int64(len(b))
	}
}

// scanBackward is like scanForward for the lines before the offset end, last line first. An end of
// 0 means the end of the file.
func scanBackward(f *os.File, end int64, visit func(line []byte, offset int64) bool) error {
	size, err := f.Seek(0, io.SeekEnd)
	if err != nil {
		return err
	}
	if end <= 0 || end > size {
		end = size
	}
	for buf := make([]byte, blockBytes); end > 0; {
		start := max(0, end-int64(len(buf)))
		block := buf[:end-start]
		if _, err := f.ReadAt(block, start); err != nil {
			return err
		}
		first := 0
		if start > 0 { // the block starts within a line
			if first = bytes.IndexByte(block, '\n') + 1; first == 0 || first == len(block) {
				buf = make([]byte, 2*len(buf))
				continue
			}
		}
		// Splitting forward is several times as fast as searching backward.
		lines := bytes.SplitAfter(block[first:], []byte("\n"))
		for i := len(lines) - 1; i >= 0; i-- {
			end -= int64(len(lines[i]))
			if i < len(lines)-1 && !visit(lines[i], end) { // the last part has no line break
				return nil
			}
		}
	}
	return nil
}

func decode(b []byte, offset int64) *adminv1.AuditEvent {
	var e line
	if err := json.Unmarshal(b, &e); err != nil || strings.TrimSpace(e.Action) == "" {
		return &adminv1.AuditEvent{Action: actionDamaged, Details: map[string]string{"offset": strconv.FormatInt(offset, 10)}}
	}
	return &adminv1.AuditEvent{Time: timestamppb.New(e.Time), By: e.By, Action: e.Action, Reason: e.Reason, Details: e.Details}
}

// filter holds the filters of a request.
type filter struct {
	req        *adminv1.ListAuditEventsRequest
	by, action substring
	pactJSON   []byte
}

func newFilter(req *adminv1.ListAuditEventsRequest) *filter {
	f := &filter{req: req, by: newSubstring(req.By), action: newSubstring(req.Action)}
	if req.Pact != "" {
		name, _ := json.Marshal(req.Pact) // a string can be encoded
		f.pactJSON = append([]byte(`pact":`), name...)
	}
	return f
}

func (f *filter) matches(e *adminv1.AuditEvent) bool {
	return f.inPeriod(e.Time.AsTime()) && f.by.in([]byte(e.By)) && f.action.in([]byte(e.Action)) &&
		(f.req.Pact == "" || e.Details["pact"] == f.req.Pact)
}

func (f *filter) inPeriod(at time.Time) bool {
	return (f.req.Since == nil || !at.Before(f.req.Since.AsTime())) && (f.req.Until == nil || !at.After(f.req.Until.AsTime()))
}

// excludesLine reports whether b has the form that [Log.Record] writes and does not match. It avoids
// decoding the line, which takes twenty times as long.
func (f *filter) excludesLine(b []byte) bool {
	if !bytes.HasSuffix(b, []byte("}\n")) {
		return false
	}
	var values [3][]byte
	for i, prefix := range [...]string{`{"time":"`, `","by":"`, `","action":"`} {
		if len(b) < len(prefix) || string(b[:len(prefix)]) != prefix {
			return false
		}
		b = b[len(prefix):]
		end := bytes.IndexByte(b, '"')
		if end < 0 || bytes.IndexByte(b[:end], '\\') >= 0 {
			return false
		}
		values[i], b = b[:end], b[end:]
	}
	if !f.by.in(values[1]) || !f.action.in(values[2]) || !bytes.Contains(b, f.pactJSON) {
		return true
	}
	var at time.Time
	return at.UnmarshalText(values[0]) == nil && !f.inPeriod(at)
}

// substring searches texts for a part, in any case. It keeps its results, because a log has few
// different names and actions.
type substring struct {
	lower   string
	results map[string]bool
}

func newSubstring(part string) substring { return substring{strings.ToLower(part), map[string]bool{}} }

func (s substring) in(text []byte) bool {
	if s.lower == "" {
		return true
	}
	found, ok := s.results[string(text)]
	if !ok {
		found = strings.Contains(strings.ToLower(string(text)), s.lower)
		s.results[string(text)] = found
	}
	return found
}
