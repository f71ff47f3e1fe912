package jira

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"maps"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/batch"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// parts selects the data that a request returns besides the project and the update time.
type parts struct {
	fields, expand []string
	correlation    bool
}

func (p parts) allFields() []string {
	if slices.Contains(p.fields, "*all") {
		return []string{"*all"}
	}
	return append([]string{"project", "updated"}, p.fields...)
}

// collectionFields names the issue field that holds each collection.
var collectionFields = map[connectors.Collection]string{
	connectors.Comments: "comment", connectors.Worklogs: "worklog", connectors.Attachments: "attachment",
}

// reader builds the records of one selection.
type reader struct {
	*object
	sel     connectors.Selection
	table   fieldTable
	account *user
	began   time.Time // on Jira's clock, before any issue was fetched
}

func (o *object) newReader(ctx context.Context, sel connectors.Selection) (*reader, error) {
	account, err := o.myself(ctx)
	if err != nil {
		return nil, err
	}
	table, err := o.fields(ctx, sel.Fields)
	if err != nil {
		return nil, err
	}
	return &reader{o, sel, table, account, o.SystemTime()}, nil
}

// revision returns a revision that no other state of the issue has. While a coarse
// update time can still cover further edits, it adds a checksum of the selected fields.
func (r *reader) revision(iss *issue) string {
	if !r.mayChangeUnnoticed(iss, r.began) {
		return iss.revision()
	}
	fields, _ := json.Marshal(iss.Fields.raw) // it was decoded from JSON
	return fmt.Sprintf("%s-%08x", iss.revision(), crc32.ChecksumIEEE(fields))
}

// needs reports whether a collection must be read. The visibility of
// attachments follows from its comments.
func (r *reader) needs(c connectors.Collection) bool {
	return r.sel.HasCollection(c) || c == connectors.Comments && r.sel.HasCollection(connectors.Attachments)
}

// parts always includes the system fields, because the history is restored from
// them and must not depend on the selection.
func (r *reader) parts() parts {
	p := parts{fields: append(r.table.ids(), "created", "creator", "reporter"), expand: []string{"changelog"}, correlation: true}
	if r.cloud {
		p.fields = append(p.fields, "issuerestriction")
	}
	if r.sel.Fields == nil {
		p.fields = append(p.fields, "*all")
	}
	for collection, name := range collectionFields {
		if r.needs(collection) {
			p.fields = append(p.fields, name)
		}
	}
	if r.sel.HasField(fieldStatus) {
		p.expand = append(p.expand, "transitions")
	}
	p.fields = lists.SortedSet(p.fields)
	return p
}

// Read implements connectors.Source.
func (o *object) Read(ctx context.Context, keys []connectors.Key, sel connectors.Selection) []connectors.ReadResult {
	return batch.ReadChunks(ctx, o.env.Name, keys, readBatch,
		func(ctx context.Context, keys []connectors.Key) (batch.Records, error) {
			ids := batch.IDs(keys, isID)
			if len(ids) == 0 {
				return nil, nil
			}
			r, err := o.newReader(ctx, sel)
			if err != nil {
				return nil, err
			}
			return r.read(ctx, ids)
		})
}

func (r *reader) read(ctx context.Context, ids []string) (batch.Records, error) {
	r.recent.forget(ids...)
	issues, failed, err := r.fetch(ctx, ids, r.parts())
	if err != nil {
		return nil, err
	}
	results, err := r.deletedRecords(missing(ids, issues, failed))
	if err != nil {
		return nil, err
	}
	for id, err := range failed {
		results[connectors.Key(id)] = connectors.ReadResult{Err: err}
	}
	for _, iss := range issues { // replaced below for those in scope
		results[connectors.Key(iss.ID)] = connectors.ReadResult{Err: r.movedOut(iss.ID)}
	}
	if issues, err = r.keepInScope(ctx, issues); err != nil {
		return nil, err
	}
	for _, iss := range issues {
		r.recent.put(r.object, iss)
		r.rememberCorrelation(iss)
	}
	maps.Copy(results, r.records(ctx, issues))
	return results, nil
}

// missing returns the ids for which Jira had neither an issue nor an error.
func missing(ids []string, issues []*issue, failed map[string]error) []string {
	found := idsOf(issues)
	return lists.Without(ids, func(id string) bool { return failed[id] != nil || slices.Contains(found, id) })
}

// fetch returns the current state of up to readBatch issues of any project, and
// the errors of single issues. An issue that is not visible is in neither result.
func (c *connection) fetch(ctx context.Context, ids []string, p parts) (issues []*issue, failed map[string]error, err error) {
	if c.cloud {
		return c.bulkFetch(ctx, ids, p)
	}
	// Data Center's only bulk read is its search, which may return old values.
	failed = map[string]error{}
	for _, id := range ids {
		iss, err := c.getIssue(ctx, id, p)
		switch connectors.ClassOf(err) {
		case "":
			issues = append(issues, iss)
		case connectors.ClassNotFound:
		case connectors.ClassMalformed, connectors.ClassInvalid:
			failed[id] = err
		default:
			// The other issues would fail too. Those that were read are kept.
			for _, id := range ids[slices.Index(ids, id):] {
				failed[id] = err
			}
			return issues, failed, nil
		}
	}
	return issues, failed, nil
}

func (c *connection) bulkFetch(ctx context.Context, ids []string, p parts) (issues []*issue, failed map[string]error, err error) {
	const op = "read issues"
	body := map[string]any{"issueIdsOrKeys": ids, "fields": p.allFields()}
	if p.expand != nil {
		body["expand"] = p.expand
	}
	if p.correlation {
		body["properties"] = []string{correlationProperty}
	}
	var response struct {
		Issues      []json.RawMessage // decoded one by one, so that one bad issue fails alone
		IssueErrors []struct{ ID string }
	}
	request := httpx.SafePost(op, "/"+c.apiPath+"issue/bulkfetch", body)
	err = c.send(ctx, request, &response)
	switch {
	case httpx.IsNotFound(err):
		return nil, nil, c.noAPI(op)
	case err != nil:
		return nil, nil, err
	case response.Issues == nil && response.IssueErrors == nil:
		return nil, nil, c.Unexpected(request, "it has no list of issues")
	}
	failed = map[string]error{}
	for _, e := range response.IssueErrors {
		// Jira leaves an issue out after a temporary error or if the response is too large.
		switch iss, err := c.getIssue(ctx, e.ID, p); {
		case err == nil:
			issues = append(issues, iss)
		case !httpx.IsNotFound(err):
			failed[e.ID] = err
		}
	}
	for _, raw := range response.Issues {
		iss := &issue{}
		problem := "it lacks $.id, $.fields.updated or $.fields.project.key"
		if err := httpx.DecodeJSON(raw, iss); err != nil {
			problem = err.Error()
		} else if iss.valid() && iss.Fields.Project.Key != "" {
			issues = append(issues, iss)
			continue
		}
		var header struct{ ID string }
		if json.Unmarshal(raw, &header) != nil || !isID(header.ID) {
			return nil, nil, c.Unexpected(request, "an issue has no valid id: "+problem)
		}
		request.Op = "read issue " + header.ID
		failed[header.ID] = c.Unexpected(request, problem)
	}
	return issues, failed, nil
}

func (c *connection) getIssue(ctx context.Context, id string, p parts) (*issue, error) {
	if !isID(id) {
		return nil, c.notFound(id)
	}
	query := url.Values{"fields": {strings.Join(p.allFields(), ",")}}
	if p.expand != nil {
		query.Set("expand", strings.Join(p.expand, ","))
	}
	if p.correlation {
		query.Set("properties", correlationProperty)
	}
	iss := &issue{}
	err := c.get(ctx, "read issue "+id, "issue/"+id, query, iss)
	switch {
	case !c.cloud && httpx.IsDenied(err):
		return nil, c.notFound(id) // Data Center responds with 403 for a hidden issue
	case err != nil:
		return nil, err
	case iss.ID != id || !iss.valid() || iss.Fields.Project.Key == "":
		return nil, c.Malformed("read issue "+id, "the response is not the requested issue")
	}
	return iss, nil
}

// records converts issues, and fetches the parts that Jira left out.
func (r *reader) records(ctx context.Context, issues []*issue) batch.Records {
	results := make(batch.Records, len(issues))
	r.noteProjectType(issues)
	for _, iss := range issues {
		r.rememberUsers(iss)
	}
	batchErr := r.loadCommentCorrelations(ctx, issues)
	for _, iss := range issues {
		result := connectors.ReadResult{Err: batchErr}
		if batchErr == nil {
			result.Record, result.Err = r.record(ctx, iss)
		}
		results[connectors.Key(iss.ID)] = result
	}
	return results
}

func (r *reader) rememberUsers(iss *issue) {
	r.rememberUser(iss.Fields.Creator)
	if iss.Changelog != nil {
		for _, group := range iss.Changelog.Histories {
			r.rememberUser(group.Author)
		}
	}
	for _, name := range []string{"reporter", "assignee"} {
		for _, u := range usersIn(iss.Fields.raw[name]) {
			r.rememberUser(u)
		}
	}
}

func (r *reader) record(ctx context.Context, iss *issue) (connectors.Record, error) {
	correlation, _ := r.correlations.get(issueRef(iss.ID))
	pairKey, _ := r.pairKeys.get(iss.ID)
	rec := connectors.Record{
		Key: connectors.Key(iss.ID), Number: iss.Key, URL: r.siteURL + "/browse/" + url.PathEscape(iss.Key),
		Revision: r.revision(iss), Correlation: correlation, PairKey: pairKey, Restricted: iss.isRestricted(),
		Created: iss.Fields.Created.Time, Updated: iss.Fields.Updated.Time, CreatedBy: actor(iss.Fields.Creator, r.account),
	}
	if reporter := usersIn(iss.Fields.raw["reporter"]); len(reporter) == 1 {
		rec.Requester = actor(reporter[0], r.account)
	}
	if err := r.setFields(&rec, iss); err != nil {
		return connectors.Record{}, err
	}
	if err := r.setEpic(ctx, &rec, iss); err != nil {
		return connectors.Record{}, err
	}
	if iss.Changelog == nil {
		return connectors.Record{}, r.Malformed("read issue "+iss.ID, "the response has no changelog")
	}
	if err := r.completeChangelog(ctx, iss); err != nil {
		return connectors.Record{}, err
	}
	if err := r.setHistory(ctx, &rec, iss, r.account); err != nil {
		return connectors.Record{}, err
	}
	if err := r.setCollections(ctx, &rec, iss); err != nil {
		return connectors.Record{}, err
	}
	if err := r.markCustomers(ctx, &rec); err != nil {
		return connectors.Record{}, err
	}
	r.separateOwnFiles(&rec)
	if err := r.nameMedia(ctx, &rec, iss); err != nil {
		return connectors.Record{}, err
	}
	if err := r.nameMentions(ctx, &rec); err != nil {
		return connectors.Record{}, err
	}
	if iss.Transitions != nil {
		rec.Workflows = map[string]connectors.Workflow{fieldStatus: {iss.Fields.Status.Name: targets(iss.Transitions)}}
	}
	return rec, nil
}

func (r *reader) setFields(rec *connectors.Record, iss *issue) error {
	rec.Fields, rec.People = make(map[string]value.Value, len(r.table)), map[string]connectors.Person{}
	for name, f := range r.table {
		if f.link != nil {
			if iss.Fields.IssueLinks != nil {
				rec.Fields[name] = f.link.value(iss.Fields.IssueLinks)
			}
			continue
		}
		if iss.epicKey(f) != "" { // see setEpic
			continue
		}
		// Jira leaves these two out when they are empty.
		raw, present := iss.Fields.raw[f.id]
		if !present && name != fieldParent && name != fieldSecurity { // Jira has no permissions for single fields
			rec.Inapplicable = append(rec.Inapplicable, name)
			slices.Sort(rec.Inapplicable)
			continue
		}
		v, err := iss.decode(f, raw)
		if errors.Is(err, errHidden) {
			continue
		}
		if err != nil {
			return r.Failure("read issue "+iss.ID, connectors.ClassMalformed, name, "$.fields."+f.id+": "+err.Error())
		}
		rec.Fields[name] = v
		if f.people {
			for _, u := range usersIn(raw) {
				rec.People[u.person().Ref()] = u.person()
			}
		}
	}
	return nil
}
