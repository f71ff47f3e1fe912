package service

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"regexp"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/binding"
	"github.com/entente-sync/entente/agent/core/pipeline"
	coreplan "github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/reports"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// readBatch is the number of records with entries that are in memory at once.
const readBatch = 50

// pairable is a record that a pair may name.
type pairable struct {
	*adminv1.PairedRecord
	site   crdt.Site
	system string
	key    connectors.Key // "" for a record that only its published number shows
	// id is the ID that the record has in the pact if shared is true, and otherwise the one that it would get.
	id     crdt.RecordID
	shared bool
	// verdict and isCopy are set if key is. isCopy means that an agent has created the record.
	verdict coreplan.Verdict
	isCopy  bool
	// createdMillis and updatedMillis are on the agent's clock, or 0 if they are unknown.
	createdMillis, updatedMillis int64

	// mentions has the names of the other side's records in the requested field. In a sample, fields is set instead.
	mentions []string
	fields   map[string]value.Value

	outcome pairOutcome
	problem string // why the record is excluded
	// counterpart, unless it is zero, is the shared record that an excluded one may belong to.
	counterpart crdt.RecordID
}

// pairOutcome says what becomes of a record.
type pairOutcome int

const (
	untouched pairOutcome = iota
	unpaired              // the sync copies it
	excluded              // only pairs with a problem name it
	paired
)

// hasTitleOf reports whether two records have the same title, apart from a prefix or suffix such as "[OPS-12]".
func (r *pairable) hasTitleOf(other *pairable) bool {
	return r.Title != "" && other.Title != "" && (strings.Contains(r.Title, other.Title) || strings.Contains(other.Title, r.Title))
}

// pairIndex has the records of one side.
type pairIndex struct {
	all []*pairable
	// byName has the normalized numbers and URLs, and the keys after keyPrefix.
	byName map[string][]*pairable
	// shapes has the result of nameShape for each number and URL.
	shapes map[string]bool
}

// keyPrefix keeps the keys apart from the numbers, because one record's key may be another's number.
const keyPrefix = "\x00"

var (
	// afterAddress matches what follows the number in a record's URL: a slash, a query or a fragment.
	afterAddress = regexp.MustCompile(`^(https?://[^?#]*\d)(/|[?#].*)$`)
	lastDigits   = regexp.MustCompile(`\d+$`)
)

func normalizeName(name string) string {
	return afterAddress.ReplaceAllString(NormalizeNumber(name), "$1")
}

// nameShape returns what the numbers or URLs of a project have in common, such as "ops-0" for "OPS-12".
func nameShape(name string) string { return lastDigits.ReplaceAllString(normalizeName(name), "0") }

// add adds a record. Two systems may publish the same name for it, which then still names one record.
func (x *pairIndex) add(r *pairable) {
	if x.byName == nil {
		x.byName, x.shapes = map[string][]*pairable{}, map[string]bool{}
	}
	x.all = append(x.all, r)
	x.shapes[nameShape(r.Number)], x.shapes[nameShape(r.Url)] = true, true
	for _, name := range []string{normalizeName(r.Number), normalizeName(r.Url), keyPrefix + normalizeName(string(r.key))} {
		if !slices.ContainsFunc(x.byName[name], func(known *pairable) bool { return known.id == r.id }) && strings.Trim(name, keyPrefix) != "" {
			x.byName[name] = append(x.byName[name], r)
		}
	}
}

// find returns the records with a number or URL, or else with that key.
func (x *pairIndex) find(name string) []*pairable {
	name = normalizeName(name)
	if found := x.byName[name]; found != nil {
		return found
	}
	return x.byName[keyPrefix+name]
}

// count returns the totals of the outcomes.
func (x *pairIndex) count() *adminv1.PairedSide {
	counts := map[pairOutcome]uint32{}
	for _, r := range x.all {
		counts[r.outcome]++
	}
	return &adminv1.PairedSide{Paired: counts[paired], Unpaired: counts[unpaired], Excluded: counts[excluded]}
}

// indexOtherSide fills p.other with the records of p.others, and with those whose numbers other systems have published.
func (p *planner) indexOtherSide(ctx context.Context) error {
	for _, other := range p.others {
		if err := p.indexSystem(ctx, other, &p.other); err != nil {
			return err
		}
	}
	err := p.env.Store.View(func(tx store.Tx) error {
		t := txn.New(tx, p.config, 0)
		numbers, err := reports.Numbers(tx, txn.Keys(t), p.system.Pact)
		if err != nil {
			return err
		}
		for _, n := range numbers {
			isListed := n.System == p.system.Name || slices.Contains(p.others, p.env.System(n.System))
			if n.Site == p.config.Site && isListed || !isPartner(p.Partner, n.Site, n.System) {
				continue
			}
			r := &pairable{PairedRecord: &adminv1.PairedRecord{Number: n.Number, Url: n.URL}, site: n.Site, system: n.System, id: n.Record, shared: true}
			if r.Title, err = Title(t, p.system.Pact, p.system.RecordKey(n.Record)); err != nil {
				return err
			}
			p.other.add(r)
		}
		for _, r := range p.other.all {
			if sh, err := t.LoadShadow(p.system.Name, r.id); err != nil {
				return err
			} else if r.shared && sh == nil {
				r.outcome = unpaired
			}
		}
		return nil
	})
	if errors.Is(err, reports.ErrFeedBehind) {
		return adminrpc.Unavailablef(adminrpc.CodeBusy, "%v", err).WithHint("try again in a moment, or check that Entente reaches its sync server").WithCommand("entente status")
	}
	if err == nil && len(p.other.all)+len(p.others) == 0 {
		return adminrpc.Refusedf("link.no_numbers", "no partner has shared the numbers of its records").
			WithHint("the partner must share the numbers of its records, and must not be paused").WithCommand("it sets share_number: true in its binding; check --partner if you gave it")
	}
	return err
}

// indexSystem adds the records of one of the agent's systems to x, or a sample of them.
func (p *planner) indexSystem(ctx context.Context, system *System, x *pairIndex) error {
	b := system.Binding
	query := connectors.Query{
		Select:    connectors.Selection{Paths: b.Selection().Paths, Collections: []connectors.Collection{}},
		Summarize: slices.Concat(binding.MatchFields(b), b.Locals(TitleField(system.Pact)), []string{p.Field}),
	}
	seen, last := map[connectors.Key]bool{}, &connectors.Record{}
	add := func(rec *connectors.Record) error {
		if seen[rec.Key] || rec.Deleted {
			return nil
		}
		seen[rec.Key], last = true, rec
		return p.env.Store.View(func(tx store.Tx) error { return p.indexRecord(tx, system, rec, x) })
	}
	if p.isSample() {
		query.Limit = usualPage
		sample, _ := ReadSample(ctx, system.Source, system.Capabilities(), query) // it only serves to suggest a field
		return errors.Join(lists.Map(sample.Records, func(rec connectors.Record) error { return add(&rec) })...)
	}
	for more := true; more; {
		var page connectors.Page
		err := Retry(ctx, func() (err error) {
			page, err = system.Source.Scan(ctx, query)
			return err
		})
		if err != nil {
			return readError(system.Name, err)
		}
		for items := range slices.Chunk(page.Items, readBatch) {
			var unread []connectors.Key
			for _, item := range items {
				if rec := cmp.Or(item.Record, p.outline(system, item, last)); rec != nil {
					if err := add(rec); err != nil {
						return err
					}
				} else if item.Deleted == nil {
					unread = append(unread, item.Key)
				}
			}
			if err := readRecordsOf(ctx, system, unread, query.Select, add); err != nil {
				return err
			}
		}
		more, query.Cursor = page.More && !bytes.Equal(page.Next, query.Cursor), page.Next
	}
	return nil
}

// outline returns a listed record as far as its summary shows it, or nil if it must be read. That saves a call for each ticket of a
// desk that was never escalated. It needs a system whose numbers are its keys and the ends of its URLs, which example must show.
func (p *planner) outline(system *System, item connectors.Item, example *connectors.Record) *connectors.Record {
	excludes := p.config.Systems[system.Name].Excludes
	address, ok := strings.CutSuffix(example.URL, "/"+string(example.Key))
	if !ok || NormalizeNumber(numberOf(example)) != string(example.Key) {
		return nil
	}
	if item.Summary == nil || !item.Summary.Foreign || excludes == nil || !excludes(item.Summary.Fields) {
		return nil
	}
	if _, has := item.Summary.Fields[p.Field]; !has && p.Field != "" && system == p.system {
		return nil
	}
	return &connectors.Record{Key: item.Key, URL: address + "/" + string(item.Key), Fields: item.Summary.Fields}
}

// indexRecord adds a record of one of the agent's systems to x.
func (p *planner) indexRecord(tx store.Tx, system *System, rec *connectors.Record, x *pairIndex) error {
	t, err := txn.NewDryRun(tx, p.config, p.env.Now().UnixMilli())
	if err != nil {
		return err
	}
	id, linked, err := shadow.ByKey(tx, system.Name, rec.Key)
	if err != nil {
		return err
	}
	r := &pairable{
		PairedRecord: &adminv1.PairedRecord{Number: numberOf(rec), Url: rec.URL},
		site:         p.config.Site, system: system.Name, key: rec.Key, id: cmp.Or(id, t.RecordID(system.Name, rec.Key)), shared: linked,
		verdict: coreplan.Admit(pipeline.NewContext(t, system.Name, rec, coreplan.ReadInfo{}), coreplan.Claim{}).Verdict,
		isCopy:  rec.CreatedBy.Self && rec.Correlation != "",
	}
	r.createdMillis, r.updatedMillis = agentMillis(system, rec.Created), agentMillis(system, rec.Updated)
	if nameShape(r.Number) == "0" {
		r.Number = "#" + NormalizeNumber(r.Number)
	}
	if names := system.Binding.Locals(TitleField(system.Pact)); len(names) > 0 {
		r.Title = strings.ToValidUTF8(rec.Fields[names[0]].AsText(), "?")
	}
	if !linked && r.verdict == coreplan.Admitted && !system.Binding.Manual() {
		r.outcome = unpaired
	}
	if p.isSample() {
		r.fields = rec.Fields
	} else if system == p.system {
		field, _ := schemaOf(system).Field(p.Field)
		r.mentions = p.other.findMentions(rec.Fields[p.Field], field.Kind)
	}
	x.add(r)
	return t.Err()
}

// schemaOf returns the schema of a system, which is empty until it is loaded.
func schemaOf(system *System) *connectors.Schema {
	return cmp.Or(system.Schema.Load(), &connectors.Schema{})
}

// readRecordsOf calls visit for each of the records that still exists.
func readRecordsOf(ctx context.Context, system *System, keys []connectors.Key, sel connectors.Selection, visit func(*connectors.Record) error) error {
	for batch := range slices.Chunk(keys, readBatch) {
		var results []connectors.ReadResult
		err := Retry(ctx, func() error {
			results = system.Source.Read(ctx, batch, sel)
			for i := range results {
				if err := results[i].Err; err != nil && connectors.ClassOf(err) != connectors.ClassNotFound {
					return err
				}
			}
			return nil
		})
		if err != nil {
			return readError(system.Name, err)
		}
		for i := range results {
			if results[i].Err != nil || results[i].Record.Deleted {
				continue
			}
			if err := visit(&results[i].Record); err != nil {
				return err
			}
		}
	}
	return nil
}
