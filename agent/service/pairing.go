package service

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/core"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	coreplan "github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/driver/systemio"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// Codes of problems with one pair, in addition to the refusals of event.PairCommand.
const (
	codeLocal     = "link.unknown_local"
	codePartner   = "link.unknown_partner"
	codeAmbiguous = "link.ambiguous"
)

// pairingRow is one pair.
type pairingRow struct {
	*adminv1.LinkPairResult
	// local and other are nil unless the pair names exactly one record on that side.
	local, other *pairable
	command      event.PairCommand
}

func (r *pairingRow) fail(code, format string, args ...any) {
	r.Code, r.Message, r.ChangedFields, r.AlreadyDone = code, fmt.Sprintf(format, args...), nil, false
}

// planner plans which records a request links.
type planner struct {
	*adminv1.LinkPairsRequest
	env    *Env
	system *System
	config *model.Config // for dry runs
	// others are the agent's systems in which the partner's number may name a record that is not shared yet.
	others []*System

	local, other pairIndex
	list         *pairList // nil unless the request has cells
	rows         []*pairingRow
}

// isSample reports whether the request only asks for the fields.
func (p *planner) isSample() bool { return p.Field == "" && len(p.Pairs) == 0 }

// plan reads both sides, sets p.rows and describes them.
func (p *planner) plan(ctx context.Context) (*adminv1.LinkPairsResponse, error) {
	if err := p.indexOtherSide(ctx); err != nil {
		return nil, err
	}
	if err := p.indexSystem(ctx, p.system, &p.local); err != nil {
		return nil, err
	}
	if p.Field != "" {
		p.matchField()
	} else if err := p.matchPairs(); err != nil {
		return nil, err
	}
	if err := p.checkRows(ctx); err != nil {
		return nil, err
	}
	rejectDuplicates(p.rows)
	return p.describe(), nil
}

// addRow adds the row of a pair. locals are the records that its local name fits.
func (p *planner) addRow(pair *adminv1.LinkPair, locals []*pairable) {
	row, others := &pairingRow{LinkPairResult: &adminv1.LinkPairResult{Pair: pair}}, p.other.find(pair.Partner)
	if len(locals) == 1 {
		row.local, row.Local = locals[0], locals[0].PairedRecord
	}
	if len(others) == 1 {
		row.other, row.Partner = others[0], others[0].PairedRecord
	}
	switch {
	case len(locals) == 0:
		row.fail(codeLocal, "system %s has no record with this number among those that the sync covers", p.system.Name)
	case len(others) == 0:
		row.fail(codePartner, "the other side has not shared a record with this number")
	case len(locals)+len(others) > 2:
		row.fail(codeAmbiguous, "%d records have this number; use the URL", max(len(locals), len(others)))
	}
	p.rows = append(p.rows, row)
}

// checkRows calls check for the rows that have both records. It reads the local record of those whose other record is shared already.
func (p *planner) checkRows(ctx context.Context) error {
	unread := map[connectors.Key][]*pairingRow{}
	for _, row := range p.rows {
		if row.Code != "" {
			continue
		}
		if err := p.check(row, nil); err != nil {
			return err
		}
		if row.other.shared && !row.local.shared {
			unread[row.local.key] = append(unread[row.local.key], row)
		}
	}
	return readRecordsOf(ctx, p.system, lists.SortedKeys(unread), connectors.Selection{}, func(rec *connectors.Record) error {
		for _, row := range unread[rec.Key] {
			if err := p.check(row, rec); err != nil {
				return err
			}
		}
		return nil
	})
}

// check sets the command of a row, and tries it. rec is the local record, or nil.
func (p *planner) check(row *pairingRow, rec *connectors.Record) error {
	// Only the original has to meet its system's condition, so the two change places if the other record does not.
	copied, original := row.local, row.other
	if !original.shared && !copied.shared && original.verdict == coreplan.NoMatch && !row.Pair.Follows {
		copied, original = original, copied
	}
	e := event.PairCommand{NowMillis: p.env.Now().UnixMilli(), System: copied.system, Key: copied.key, Record: original.id, SinceMillis: Millis(p.Since)}
	if row.Pair.Follows {
		e.Follow = shadow.SystemName(original.site, original.system)
	}
	if !original.shared {
		e.OtherSystem, e.OtherKey, e.ByAgent = original.system, original.key, original.isCopy || copied.isCopy
		if original.verdict != coreplan.Admitted {
			row.fail(codePartner, "%s does not share this record: it does not meet the sync's condition, is restricted, or belongs to another sync", original.system)
			return nil
		}
	}
	dryRun, err := Read(p.env, func(tx store.Tx) (core.DryRunResult, error) {
		return core.DryRunCommand(tx, p.config, e, e.System, rec, systemio.ClockOffset(p.system.Source))
	})
	if err != nil {
		return err
	}
	row.command, row.AlreadyDone, row.ChangedFields = e, dryRun.Result.AlreadyDone, changedFields(&dryRun)
	if refusal := dryRun.Result.Refusal; refusal.Code != "" {
		row.fail(refusal.Code, "%s", refusal.Message)
	}
	return nil
}

// isPartner reports whether adminv1.LinkPairsRequest.Partner selects a system.
func isPartner(partner string, site crdt.Site, system string) bool {
	return partner == "" || partner == string(site) || partner == string(site)+"/"+system
}

func changedFields(dryRun *core.DryRunResult) []string {
	var names []string
	for i := range dryRun.Ops {
		if f := dryRun.Ops[i].Key.Field; !f.Reserved() && dryRun.Ops[i].Key.Record == dryRun.Ops[0].Key.Record {
			name, _, _ := strings.Cut(string(f), "/")
			names = append(names, name)
		}
	}
	for _, w := range dryRun.Writes {
		names = slices.AppendSeq(names, maps.Keys(w.Fields))
	}
	return lists.SortedSet(names)
}

// rejectDuplicates fails the pairs that share a record with a different pair.
func rejectDuplicates(rows []*pairingRow) {
	rows = lists.Filter(rows, func(row *pairingRow) bool { return row.local != nil && row.other != nil })
	byLocal, byRecord := map[*pairable][]*pairingRow{}, map[crdt.RecordID][]*pairingRow{}
	for _, row := range rows {
		byLocal[row.local] = append(byLocal[row.local], row)
		if !row.Pair.Follows { // a record may have many followers
			byRecord[row.other.id] = append(byRecord[row.other.id], row)
		}
	}
	for _, group := range slices.AppendSeq(slices.Collect(maps.Values(byLocal)), maps.Values(byRecord)) {
		for _, row := range group {
			rival := lists.Find(group, func(r *pairingRow) bool {
				return r.local != row.local || r.other.id != row.other.id || r.Pair.Follows != row.Pair.Follows
			})
			if rival != nil && !row.AlreadyDone {
				row.fail(codeAmbiguous, "one of the two records is also in the pair %s, %s", rival.Pair.Local, rival.Pair.Partner)
			}
		}
	}
}

// describe sets the outcome of each record that a row names, and returns the rows and the totals.
func (p *planner) describe() *adminv1.LinkPairsResponse {
	resp := &adminv1.LinkPairsResponse{System: p.system.Name}
	for _, row := range p.rows {
		resp.Results = append(resp.Results, row.LinkPairResult)
		if row.local != nil && row.other != nil && row.other.shared {
			row.local.counterpart = row.other.id
		}
		for _, rec := range []*pairable{row.local, row.other} {
			switch {
			case rec == nil:
			case row.Code == "":
				rec.outcome = paired
			case rec.outcome != paired && (rec.key != "" || row.local != nil): // only the mark of a local record keeps a partner's out
				rec.outcome, rec.problem = excluded, row.Message
			}
		}
	}
	resp.Local, resp.Partner = p.local.count(), p.other.count()
	resp.Hash = p.hash(min(resp.Local.Unpaired, resp.Partner.Unpaired))
	resp.Local.System, resp.Local.Noun, resp.Partner.Noun = p.system.Name, p.system.Noun(), NounOf(p.system.Pact)
	if len(p.others) > 0 {
		resp.Partner.System, resp.Partner.Noun = p.others[0].Name, p.others[0].Noun()
	}
	if p.list != nil {
		resp.Local.Column, resp.Local.ColumnHeader = p.list.column(p.list.used[0])
		resp.Partner.Column, resp.Partner.ColumnHeader = p.list.column(p.list.used[1])
	}
	if p.isSample() {
		resp.Fields = p.local.listFields(p.system, &p.other)
		for _, other := range p.others {
			resp.Fields = append(resp.Fields, p.other.listFields(other, &p.local)...)
		}
	}
	return resp
}

// hash identifies the pairs and their problems. It leaves out field differences, so
// that a plan stays valid while users edit the records. unpaired is how many records without a pair each side has at least. It grows
// if the other tool copies another record, which would be copied again.
func (p *planner) hash(unpaired uint32) string {
	h := sha256.New()
	fmt.Fprintln(h, Millis(p.Since), unpaired)
	for _, row := range p.rows {
		fmt.Fprintf(h, "%q %q %q %s %s\n", row.command.Follow, row.Pair.Local, row.Pair.Partner, row.command.Record, row.Code)
	}
	return hex.EncodeToString(h.Sum(nil)[:8])
}

func numberOf(rec *connectors.Record) string { return cmp.Or(rec.Number, string(rec.Key)) }
