package setup

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/dustin/go-humanize"
	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/sqlschema"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/quota"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/atomicfile"
	"github.com/entente-sync/entente/proto/platform/lists"
	"github.com/entente-sync/entente/proto/problem"
)

// The time of a first load on two cores, as "make bench NAME=sql" measures it.
const (
	timePerRow   = 300 * time.Microsecond
	timePerValue = 50 * time.Microsecond
)

// spaceModel is the bytes that a first load takes for each row and each value, and the number of copies of the values' own bytes.
type spaceModel struct{ row, value, copies uint64 }

// These are fitted to first loads of PostgreSQL and SQLite tables with 5 to 90 columns, which they match within about a third.
var (
	agentSpace  = spaceModel{row: 1000, value: 450, copies: 3}
	hubSpace    = spaceModel{row: 500, value: 290, copies: 1}
	backupSpace = spaceModel{row: 400, value: 250, copies: 1}
	quotaSpace  = spaceModel{row: 700, value: 350, copies: 1} // see quota.Size
)

// diskReserve is the space that the agent and a hub in its process keep free, and need for their logs.
const diskReserve = 512 << 20

// itemValueBytes is the assumed size of a value in a child table.
const itemValueBytes = 16

// tableSize is the content of one or more tables.
type tableSize struct{ rows, values, bytes uint64 }

func (m spaceModel) bytesFor(s tableSize) int64 {
	return int64(m.row*s.rows + m.value*s.values + m.copies*s.bytes)
}

// measureTable adds the size of a sampled table to out, or else the reason why that is unknown.
func (s sampler) measureTable(ctx context.Context, out *adminv1.SetupPreview, b *binding.Binding) {
	size, err := recall(ctx, s, b, fmt.Sprint("size", out.Sends), func(ctx context.Context, _ connectors.Object) (tableSize, error) {
		return measure(ctx, s.opened["/"+b.Connection()].Connection().(sqlschema.Database), b, s.terms.ViewFor(b.Record()), out.Sends)
	})
	if err != nil {
		out.Unmeasured = detailOf(err)
	}
	out.Rows, out.Values, out.ValueBytes = size.rows, size.values, size.bytes
}

// measure estimates the size of the fields that a table sends, including those in its child tables.
func measure(ctx context.Context, db sqlschema.Database, b *binding.Binding, view *pact.Pact, sends []string) (total tableSize, err error) {
	var columns []string
	for _, name := range sends {
		for _, local := range b.Locals(crdt.Field(name)) {
			child := b.Scope()["children/"+local+"/table"]
			if child == "" {
				columns = lists.Add(columns, local)
				continue
			}
			size, err := db.Measure(ctx, child, nil)
			if err != nil {
				return tableSize{}, err
			}
			f, _ := view.Field(crdt.Field(name))
			values := uint64(size.Rows) * uint64(len(f.Parts))
			total.values, total.bytes = total.values+values, total.bytes+values*itemValueBytes
		}
	}
	size, err := db.Measure(ctx, b.Scope()["table"], columns)
	if err != nil {
		return tableSize{}, err
	}
	return tableSize{uint64(size.Rows), total.values + uint64(size.Rows)*uint64(len(columns)), total.bytes + uint64(size.Bytes)}, nil
}

// sumTables returns what a first load will store, and how long it takes. If both sides have rows, all are read, but they
// are most likely the same rows, which are stored once.
func sumTables(previews []*adminv1.SetupPreview) (total tableSize, took time.Duration) {
	largest := map[string]*adminv1.SetupPreview{} // by record type
	for _, p := range previews {
		took += time.Duration(p.Rows)*timePerRow + time.Duration(p.Values)*timePerValue
		if p.Rows > largest[p.RecordType].GetRows() {
			largest[p.RecordType] = p
		}
	}
	for _, p := range largest {
		total = tableSize{total.rows + p.Rows, total.values + p.Values, total.bytes + p.ValueBytes}
	}
	return total, took
}

// estimateLoad compares the size of the sampled tables with the free disk space and the storage limits.
func (s *Service) estimateLoad(ctx context.Context, c *proposal) error {
	size, took := sumTables(c.resp.Previews)
	if size.rows == 0 {
		return nil
	}
	status, err := s.config.Agent.Status(ctx)
	if err != nil {
		return err
	}
	load := &adminv1.LoadEstimate{Rows: size.rows, Duration: durationpb.New(took), DiskBytes: agentSpace.bytesFor(size)}
	c.resp.Load = load
	own := lists.FindBy(status.Pacts, (*adminv1.PactStatus).GetPact, string(c.terms.Name)) // nil until the pact is active
	if s.config.Hub != nil && own.GetHub() == "" {
		file, err := readSettingsFile(s.path(s.config.Hub.File()), nil)
		if err != nil {
			return err
		}
		if kept, err := strconv.ParseInt(file.get("backup/keep/count"), 10, 64); err == nil { // it is empty without backups
			load.BackupBytes = (kept + 1) * backupSpace.bytesFor(size) // a new backup is written before the oldest goes
		}
		load.DiskBytes += hubSpace.bytesFor(size) + load.BackupBytes
	}
	free, capacity, err := atomicfile.Space(c.files.Dir)
	if err != nil {
		return err
	}
	if load.FreeBytes = free; capacity > 0 && load.DiskBytes+diskReserve > free {
		remedy := "Enlarge the disk, or share fewer tables or columns."
		if load.BackupBytes > 0 {
			remedy += " You can also keep fewer backups, which the console's settings allow."
		}
		load.Shortages = append(load.Shortages, &adminv1.Problem{
			Code: admin.CodeDiskFull, Severity: problem.Critical,
			Message: fmt.Sprintf("the tables need about %s on the disk of %s, and a reserve of %s, but only %s are free",
				humanize.Bytes(uint64(load.DiskBytes)), c.files.Dir, humanize.Bytes(diskReserve), humanize.Bytes(uint64(free))),
			Remedy: remedy,
		})
	}
	terms := c.terms
	if headers := c.bindingsOfPact(); !slices.ContainsFunc(headers, func(h *binding.Header) bool { return h.Connection() != headers[0].Connection() }) {
		terms = c.view() // a partner will join
	}
	load.Shortages = append(load.Shortages, exceededLimits(size, terms, status, own)...)
	return nil
}

// exceededLimits returns a problem for each storage limit that a first load would reach. own is the status of terms, or nil.
func exceededLimits(size tableSize, terms *pact.Pact, status *adminv1.AgentStatus, own *adminv1.PactStatus) (all []*adminv1.Problem) {
	var stored, siteLimit int64 // at the same hub
	for _, p := range lists.FilterBy(status.Pacts, (*adminv1.PactStatus).GetHub, own.GetHub()) {
		stored += lists.FindBy(p.Storage, (*adminv1.MemberStorage).GetSite, status.Site).GetBytes()
		siteLimit = max(siteLimit, p.SiteLimitBytes)
	}
	check := func(code string, needed, limit int64) {
		if limit == 0 || needed <= limit {
			return
		}
		amount := humanize.Comma(needed)
		if !quota.IsCount(code) {
			amount = humanize.Bytes(uint64(needed))
		}
		all = append(all, &adminv1.Problem{
			Code: code, Severity: problem.Critical, Remedy: admin.AdviseOnLimit(code),
			Message: fmt.Sprintf("with these tables, %s needs room for about %s, which exceeds %s", status.Site, amount, admin.DescribeLimit(code, limit)),
		})
	}
	const furtherRegisters = 2 // a row's lifecycle and its link
	_, memberLimit := terms.StorageLimits()
	check(quota.CodeSite, stored+quotaSpace.bytesFor(size), siteLimit)
	if terms.Limits.MemberStoredBytes == 0 && terms.Limits.StoredBytes > 0 {
		check(quota.CodePact, quotaSpace.bytesFor(size)*int64(len(terms.Members)), terms.Limits.StoredBytes)
	} else {
		check(quota.CodeMember, quotaSpace.bytesFor(size), memberLimit)
	}
	check(quota.CodeRecords, int64(size.rows), int64(terms.Limits.Records))
	check(quota.CodeRegisters, int64(size.values+furtherRegisters*size.rows), int64(terms.Limits.Registers))
	return all
}
