package backup

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"filippo.io/age"

	"github.com/entente-sync/entente/hub/state/command"
)

// Schedule specifies when backups are made, where they are stored, and how long they are kept.
type Schedule struct {
	Interval    time.Duration
	Retention   Retention
	Destination Destination
	Recipients  []age.Recipient // empty disables encryption
}

// Retention keeps the newest Count backups and also those younger than Age. If both are zero, it
// keeps all backups. It applies only to backups of the current epoch: a hub that was restored or
// founded again may lack data that the earlier ones have.
type Retention struct {
	Count int
	Age   time.Duration
}

// Source returns a snapshot of the hub's state. The caller closes it.
type Source func() (Header, io.ReadCloser, error)

// Scheduler makes one backup per period of a Schedule. It keeps all of its state at the
// destination, so any node can take over. Only one node should run it at a time; if two do, both
// write the same file and the last write wins.
//
// After a backup has been read back and verified, a receipt is stored next to it. Only a backup
// with a receipt counts as made, or allows older ones to be deleted.
type Scheduler struct {
	Schedule
	Hub    command.HubID
	Source Source
}

// Info describes a verified backup at the destination.
type Info struct {
	Name     string
	Bytes    int64
	Verified time.Time

	epoch string // "" if the receipt cannot be parsed
}

// CheckUnused returns an error with CodeHubExisted if the destination has a backup of the hub, and
// another error if it cannot be listed.
func (s Schedule) CheckUnused(ctx context.Context, hub command.HubID) error {
	names, err := s.Destination.List(ctx)
	if err != nil {
		return fmt.Errorf("cannot check for earlier backups of this hub: %w", err)
	}
	for _, e := range (&Scheduler{Hub: hub}).parseListing(names) {
		if e.hasBackup {
			return errorf(CodeHubExisted, "all nodes are empty, but the backup destination has %s", e.name)
		}
	}
	return nil
}

// RunOnce makes the backup for the period that contains now, unless it exists. It returns the
// newest verified backup, or nil. It applies the retention only after it has made a new backup.
func (s *Scheduler) RunOnce(ctx context.Context, now time.Time) (newest *Info, err error) {
	if s.Hub.IsZero() { // no later run would recognize a backup named after the zero ID
		return nil, errorf(CodeUninitialized, "the hub has no ID yet")
	}
	names, err := s.Destination.List(ctx)
	if err != nil {
		return nil, err
	}
	existing := s.parseListing(names)
	due := FileName(s.Hub, now.Truncate(s.Interval))
	if i := slices.IndexFunc(existing, func(e listEntry) bool { return e.verified }); i >= 0 {
		if newest, err = s.readReceipt(ctx, &existing[i]); err != nil {
			return nil, err
		}
	}
	if slices.ContainsFunc(existing, func(e listEntry) bool { return e.verified && e.name == due }) {
		return newest, nil
	}
	created, err := s.create(ctx, due, now)
	if err != nil {
		return newest, err
	}
	return created, s.prune(ctx, existing, created, now)
}

// create uploads and verifies one backup, and stores its receipt.
func (s *Scheduler) create(ctx context.Context, name string, now time.Time) (*Info, error) {
	keys, err := newVerifyKeys(s.Recipients)
	if err != nil {
		return nil, err
	}
	if err := s.Destination.Delete(ctx, name+receiptSuffix); err != nil { // an old receipt must not vouch for the new file
		return nil, err
	}
	sent, header, err := s.upload(ctx, name, keys.recipients)
	if err != nil {
		return nil, err
	}
	report, err := s.readBack(ctx, name, keys.identities)
	switch {
	case err != nil:
	case report.Bytes != sent.n || !slices.Equal(report.SHA256[:], sent.sum.Sum(nil)):
		err = fmt.Errorf("the %d bytes read back differ from the %d sent", report.Bytes, sent.n)
	default:
		err = report.Header.checkSame(&header)
	}
	if err != nil {
		return nil, errorf(CodeUnverified, "read back %s: %w", name, err)
	}
	n := receipt{
		Version: receiptVersion, Hub: report.Hub.String(), Epoch: report.Epoch.String(), Index: report.Index, Node: report.Node,
		Created: report.Created, Verified: now.UTC(), Bytes: report.Bytes, SHA256: hex.EncodeToString(report.SHA256[:]),
		Pacts: report.Pacts, Registers: report.Registers,
	}
	text, err := json.MarshalIndent(n, "", "  ")
	if err == nil {
		err = s.Destination.Put(ctx, name+receiptSuffix, bytes.NewReader(append(text, '\n')))
	}
	if err != nil {
		return nil, err
	}
	return &Info{Name: name, Bytes: report.Bytes, Verified: n.Verified, epoch: n.Epoch}, nil
}

// upload streams a new backup to the destination.
func (s *Scheduler) upload(ctx context.Context, name string, recipients []age.Recipient) (*hashingReader, Header, error) {
	header, body, err := s.Source()
	if err != nil {
		return nil, header, err
	}
	defer body.Close()
	r, w := io.Pipe()
	written := make(chan struct{})
	go func() { // ends at the end of body or when r is closed
		defer close(written)
		w.CloseWithError(Write(w, header, recipients, copyFrom(ctx, body)))
	}()
	sent := &hashingReader{r: r, sum: sha256.New()}
	err = s.Destination.Put(ctx, name, sent)
	if err == nil {
		_, err = sent.Read(make([]byte, 1)) // check that the destination read to the end
		if errors.Is(err, io.EOF) {
			err = nil
		} else {
			err = cmp.Or(err, errors.New("the destination did not read the whole backup"))
		}
	}
	_ = r.CloseWithError(context.Canceled) // never fails
	<-written
	return sent, header, err
}

func (s *Scheduler) readBack(ctx context.Context, name string, identities []age.Identity) (Report, error) {
	r, err := s.Destination.Get(ctx, name)
	if err != nil {
		return Report{}, err
	}
	defer r.Close()
	return Check(contextReader{ctx, r}, identities)
}

// readReceipt returns the details of a verified backup. A receipt that cannot be parsed still
// proves that the backup was made.
func (s *Scheduler) readReceipt(ctx context.Context, e *listEntry) (*Info, error) {
	r, err := s.Destination.Get(ctx, e.name+receiptSuffix)
	if err != nil {
		return nil, err
	}
	defer r.Close()
	text, err := io.ReadAll(io.LimitReader(r, maxReceiptBytes))
	if err != nil {
		return nil, err
	}
	var n receipt
	if json.Unmarshal(text, &n) != nil || n.Version > receiptVersion {
		return &Info{Name: e.name, Verified: e.period}, nil
	}
	return &Info{Name: e.name, Bytes: n.Bytes, Verified: n.Verified, epoch: n.Epoch}, nil
}

// prune deletes the backups of newest's epoch that the retention does not keep, and unverified ones
// older than newest. It deletes a backup before its receipt; if it crashes in between, the next run
// deletes the orphaned receipt.
func (s *Scheduler) prune(ctx context.Context, existing []listEntry, newest *Info, now time.Time) error {
	verified := 1 // counts newest
	for _, e := range existing {
		keep := e.name >= newest.Name
		if e.verified && e.hasBackup && e.name != newest.Name {
			keep = keep || s.Retention.keeps(verified+1, now.Sub(e.period))
			if e.period.Equal(e.period.Truncate(s.Interval)) { // each restart may leave an extra one
				verified++
			}
		}
		if !keep && e.verified {
			info, err := s.readReceipt(ctx, &e)
			if err != nil {
				return err
			}
			keep = info.epoch != newest.epoch
		}
		if keep {
			continue
		}
		if err := s.delete(ctx, e.name); err != nil {
			return err
		}
	}
	return nil
}

func (s *Scheduler) delete(ctx context.Context, name string) error {
	if err := s.Destination.Delete(ctx, name); err != nil {
		return err
	}
	return s.Destination.Delete(ctx, name+receiptSuffix)
}

// keeps reports whether to keep the nth newest backup, which has the given age.
func (r Retention) keeps(nth int, age time.Duration) bool {
	return r == Retention{} || nth <= r.Count || age < r.Age
}

// A backup's name is the hub ID, the start of its period or the time of an extra backup, and a suffix. Names sort by time.
const (
	nameTime      = "20060102T150405Z"
	nameSuffix    = ".backup"
	receiptSuffix = ".verified"
)

// FileName returns the name of a hub's backup that was made at a time.
func FileName(hub command.HubID, at time.Time) string {
	return hub.String() + "-" + at.UTC().Format(nameTime) + nameSuffix
}

// listEntry describes the files of one period at the destination.
type listEntry struct {
	name                string
	period              time.Time
	hasBackup, verified bool
}

// parseListing returns this hub's backups, newest first. It ignores all other names.
func (s *Scheduler) parseListing(names []string) []listEntry {
	listed := map[string]bool{}
	for _, name := range names {
		listed[name] = true
	}
	var out []listEntry
	for _, full := range names {
		name := strings.TrimSuffix(full, receiptSuffix)
		stem, ok := strings.CutSuffix(name, nameSuffix)
		when, sameHub := strings.CutPrefix(stem, s.Hub.String()+"-")
		period, err := time.Parse(nameTime, when)
		if ok && sameHub && err == nil { // an orphaned receipt verifies nothing
			out = append(out, listEntry{name: name, period: period, hasBackup: listed[name], verified: listed[name] && listed[name+receiptSuffix]})
		}
	}
	slices.SortFunc(out, func(a, b listEntry) int { return cmp.Compare(b.name, a.name) })
	return slices.Compact(out)
}

const (
	receiptVersion  = 1
	maxReceiptBytes = 64 << 10
)

// receipt is the JSON file stored next to a verified backup. Operators may read it too.
type receipt struct {
	Version   int       `json:"version"`
	Hub       string    `json:"hub"`
	Epoch     string    `json:"epoch"`
	Index     uint64    `json:"index"`
	Node      string    `json:"node"`
	Created   time.Time `json:"created"`
	Verified  time.Time `json:"verified"`
	Bytes     int64     `json:"bytes"`
	SHA256    string    `json:"sha256"`
	Pacts     uint64    `json:"pacts"`
	Registers uint64    `json:"registers"`
}
