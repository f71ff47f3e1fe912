package servicenow

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/batch"
	"github.com/entente-sync/entente/connectors/kit/schema"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
)

const (
	tableAudit       = "sys_audit"
	tableJournal     = "sys_journal_field"
	tableAttachments = "sys_attachment"
	tableDeletions   = "sys_audit_delete"

	// fieldUpdateCount is the sys_mod_count that an audited update produced.
	fieldUpdateCount = "record_checkpoint"
)

func revisionOf(r row) string { return r[fieldModCount] + "@" + r[fieldUpdated] }

// Read implements connectors.Source.
func (o *object) Read(ctx context.Context, keys []connectors.Key, sel connectors.Selection) []connectors.ReadResult {
	return batch.ReadChunks(ctx, o.env.Name, keys, readBatch,
		func(ctx context.Context, keys []connectors.Key) (batch.Records, error) {
			return o.readChunk(ctx, keys, sel)
		})
}

// stored holds the rows that make up one record.
type stored struct {
	row                         row
	audit, journal, attachments []row
	allJournal, allAttachments  bool // none was left out or hidden
	slas, answers               []row
	slasHidden, answersHidden   bool // an ACL may have hidden some
}

func (o *object) readChunk(ctx context.Context, keys []connectors.Key, sel connectors.Selection) (batch.Records, error) {
	keys = lists.Filter(keys, isID)
	if len(keys) == 0 {
		return nil, nil
	}
	t, err := o.describe(ctx)
	if err != nil {
		return nil, err
	}
	records, err := o.fetch(ctx, t, keys, sel)
	if err != nil {
		return nil, err
	}
	if err := o.fetchRelated(ctx, t, records, sel); err != nil {
		return nil, err
	}
	users, err := o.loadUsers(ctx, usersOf(t, records))
	if err != nil {
		return nil, err
	}
	results, err := o.explainMissing(ctx, lists.Without(keys, func(key connectors.Key) bool { return records[string(key)] != nil }))
	if err != nil {
		return nil, err
	}
	for _, key := range keys {
		s, ok := records[string(key)]
		if !ok {
			o.recent.Delete(key)
			o.missed.Store(true)
			continue
		}
		o.remember(s.row)
		rec, err := o.record(t, s, sel, users)
		results[key] = connectors.ReadResult{Record: rec, Err: err}
	}
	return results, o.nameRecords(ctx, t, sel, records, results)
}

// fetch reads the records before their children, so that the children are never older
// than the revision.
func (o *object) fetch(ctx context.Context, t *table, keys []connectors.Key, sel connectors.Selection) (map[string]*stored, error) {
	fields := append(t.walkColumns(sel), fieldCreated, fieldCreatedBy, fieldClass, fieldNumber)
	needed := append([]string{o.correlationField, fieldState, fieldAssignee, fieldResolvedBy, fieldClosedBy, t.requesterField()}, t.restricting...)
	if t.isIncident() && sel.HasCollection(connectors.Comments) {
		needed = append(needed, fieldCloseNotes, fieldResolvedAt)
	}
	for _, f := range t.fields {
		if sel.HasField(f.Name) || slices.Contains(needed, f.Name) {
			fields = append(fields, f.Name)
		}
	}
	if len(selectedVariables(t, sel)) > 0 {
		fields = append(fields, variableOwner(t))
	}
	qs := []query{o.scoped(in(fieldID, keys...), fields...)}
	addChild := func(table, parent, where string, fields ...string) {
		qs = append(qs, query{table: table, where: []string{in(parent, keys...), where}, fields: append([]string{parent, fieldCreated}, fields...)})
	}
	if o.history {
		addChild(tableAudit, "documentkey", in("tablename", t.classes...), "fieldname", "oldvalue", "newvalue", "user", fieldUpdateCount)
	}
	if (sel.HasCollection(connectors.Comments) || sel.HasCollection(connectors.Attachments)) && len(t.journals) > 0 { // work notes have files
		addChild(tableJournal, "element_id", in("element", t.journals...), "element", "value", fieldCreatedBy)
	}
	if sel.HasCollection(connectors.Attachments) {
		addChild(tableAttachments, "table_sys_id", in("table_name", t.classes...), "file_name", "content_type", "size_bytes", "state", fieldCreatedBy,
			"hash", fieldEncryption)
	}
	results, err := o.getAll(ctx, qs...)
	if err != nil {
		return nil, err
	}
	if err := o.verifyScope(results[0].rows); err != nil {
		return nil, err
	}
	records := map[string]*stored{}
	for _, r := range results[0].rows {
		records[r.id()] = &stored{row: r}
	}
	for i := 1; i < len(qs) && len(records) > 0; i++ {
		if err := o.distribute(t, records, qs[i], results[i]); err != nil {
			return nil, err
		}
	}
	return records, nil
}

// distribute assigns the rows of a child table to their records. The first field of q
// refers to the record, or for a variable to its requested item.
func (o *object) distribute(t *table, records map[string]*stored, q query, res result) error {
	if q.table == tableAudit && res.hidden() {
		return o.unreadable(tableAudit) // a history with gaps would hide users' edits
	}
	children := map[string][]row{}
	for _, r := range res.rows {
		if !hasFields(r, q.fields) {
			return o.unreadable(q.table)
		}
		children[r[q.fields[0]]] = append(children[r[q.fields[0]]], r)
	}
	for id, s := range records {
		switch q.table {
		case tableAudit:
			s.audit = children[id]
		case tableJournal:
			s.journal, s.allJournal = children[id], !res.hidden()
		case tableAttachments:
			s.attachments, s.allAttachments = children[id], !res.hidden()
		case tableSLAs:
			s.slas, s.slasHidden = children[id], res.hidden()
		case tableOwnership:
			s.answers, s.answersHidden = children[s.row[variableOwner(t)]], res.hidden()
		}
	}
	return nil
}

func hasFields(r row, names []string) bool {
	return !slices.ContainsFunc(names, func(name string) bool {
		_, ok := r[name]
		return !ok && name != fieldEncryption
	})
}

func usersOf(t *table, records map[string]*stored) map[userKey]bool {
	isPerson := map[string]bool{}
	for _, f := range t.fields {
		isPerson[f.Name] = f.Kind == connectors.FieldPerson
	}
	keys := map[userKey]bool{}
	for _, s := range records {
		for name, id := range s.row {
			if isPerson[name] {
				keys[byID(id)] = true
			}
		}
		for _, r := range slices.Concat([]row{s.row}, s.journal, s.attachments) {
			keys[byName(r[fieldCreatedBy])] = true
		}
		for _, r := range s.audit {
			keys[byName(r["user"])] = true
			if isPerson[r["fieldname"]] {
				keys[byID(r["oldvalue"])], keys[byID(r["newvalue"])] = true, true
			}
		}
	}
	return keys
}

func (o *object) record(t *table, s *stored, sel connectors.Selection, users directory) (connectors.Record, error) {
	r := s.row
	rec := connectors.Record{
		Key: r.key(), Number: r[fieldNumber], Revision: revisionOf(r), Final: t.isFinal(r),
		URL:     o.baseURL + "/nav_to.do?uri=" + o.name + ".do%3Fsys_id%3D" + r.id(),
		Created: r.time(fieldCreated), Updated: r.time(fieldUpdated), CreatedBy: users.actor(r[fieldCreatedBy]),
		Fields: map[string]value.Value{}, People: map[string]connectors.Person{},
	}
	if r[fieldModCount] == "" || rec.Updated.IsZero() {
		return connectors.Record{}, o.Malformed("read "+o.name, "the record has no sys_mod_count or sys_updated_on")
	}
	for _, name := range t.restricting {
		flag, ok := r[name]
		if !ok {
			return connectors.Record{}, o.badScope("", "%s.%s marks confidential records, but is hidden from the account", o.name, name)
		}
		rec.Restricted = rec.Restricted || flag == "true"
	}
	rec.Correlation = o.correlationOf(r, rec.CreatedBy)
	_, rec.PairKey = connectors.SplitKeyField(r[o.correlationField])
	decode := func(f schema.Field, text string) (value.Value, error) {
		if f.Kind != connectors.FieldPerson || text == "" {
			return f.Decode(text)
		}
		p := users.people[byID(text)]
		rec.People[p.Ref()] = p
		return value.Text(p.Ref()), nil
	}
	for _, f := range t.fields {
		text, ok := r[f.Name]
		if !ok || !sel.HasField(f.Name) {
			continue
		}
		v, err := decode(f, text)
		if err != nil {
			return connectors.Record{}, o.Failure("read "+o.name, connectors.ClassMalformed, f.Name, err.Error())
		}
		rec.Fields[f.Name] = v
	}
	setRelated(&rec, t, s, sel)

	slices.SortStableFunc(s.audit, func(a, b row) int {
		return cmp.Or(cmp.Compare(a.number(fieldUpdateCount), b.number(fieldUpdateCount)), byCreation(a, b))
	})
	for _, a := range s.audit {
		f, ok := t.fields.Lookup(a["fieldname"])
		if !ok || a.number(fieldUpdateCount) > r.number(fieldModCount) { // made after the record was read
			continue
		}
		past := func(text string) value.Value {
			v, err := decode(f, text)
			if err != nil {
				return schema.Text(text) // the field's type has changed since
			}
			return v
		}
		rec.History = append(rec.History, connectors.Change{
			ID: a.id(), At: a.time(fieldCreated), Actor: users.actor(a["user"]), Field: f.Name, Old: past(a["oldvalue"]), New: past(a["newvalue"]),
		})
	}

	comments := o.linkImages(commentsOf(s, users))
	if o.resolutions && t.isIncident() && sel.HasCollection(connectors.Comments) {
		comments = withResolutions(comments, s, users)
	}
	rec.SetEntries(connectors.Comments, comments)
	rec.SetEntries(connectors.Attachments, o.attachmentsOf(s, users))
	if sel.HasCollection(connectors.Attachments) {
		o.uploaded.Add(&rec, o.uploads(rec.Comments(), s.attachments), o.env.Now())
	}
	setRequester(&rec, t, s, users)
	if !s.allAttachments {
		rec.Partial = []connectors.Collection{connectors.Attachments}
	}
	if !s.allJournal || o.mayHaveRotated(t, s) {
		rec.Partial = append(rec.Partial, connectors.Comments)
	}
	return rec, nil
}

// minJournalRetention is how long an instance is assumed to keep journal rows.
const minJournalRetention = 30 * 24 * time.Hour

// mayHaveRotated reports whether table rotation or archiving may have removed journal rows of a record.
// Those take the oldest rows and leave their audit rows, which an administrator who removes a comment deletes too.
func (o *object) mayHaveRotated(t *table, s *stored) bool {
	isOld := func(r row) bool { return o.env.Now().Sub(r.time(fieldCreated)) > minJournalRetention }
	if !o.history || len(s.audit) == 0 {
		return isOld(s.row)
	}
	return slices.ContainsFunc(s.audit, func(a row) bool {
		return isOld(a) && slices.Contains(t.journals, a["fieldname"]) &&
			!slices.ContainsFunc(s.journal, func(j row) bool { return j.time(fieldCreated).Sub(a.time(fieldCreated)) < time.Minute })
	})
}

// commentsOf returns the journal entries, oldest first. Their times are in seconds and
// their ids are random, so only the sorted audit rows order the entries of one second.
func commentsOf(s *stored, users directory) []connectors.Entry {
	type text struct{ field, user, value string }
	positions := map[text][]int{}
	for i, a := range s.audit {
		key := text{a["fieldname"], a["user"], a["newvalue"]}
		positions[key] = append(positions[key], i)
	}
	slices.SortStableFunc(s.journal, byCreation)
	position := map[string]int{}
	for _, j := range s.journal {
		if key := (text{j["element"], j[fieldCreatedBy], j["value"]}); len(positions[key]) > 0 {
			position[j.id()], positions[key] = positions[key][0], positions[key][1:]
		}
	}
	slices.SortStableFunc(s.journal, func(a, b row) int { return cmp.Or(byCreation(a, b), cmp.Compare(position[a.id()], position[b.id()])) })
	var entries []connectors.Entry
	for _, j := range s.journal {
		e := connectors.Entry{Key: j.id(), At: j.time(fieldCreated), Author: users.actor(j[fieldCreatedBy]), Internal: j["element"] != fieldComments}
		e.Body, e.Format = parseJournal(j["value"])
		e.Inbound = e.Internal && j[fieldCreatedBy] == guestUser
		entries = append(entries, e)
	}
	return entries
}
