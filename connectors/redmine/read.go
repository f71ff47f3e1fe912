package redmine

import (
	"cmp"
	"context"
	"fmt"
	"hash/fnv"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/batch"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/connectors/kit/schema"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// issue is an issue in an API response.
type issue struct {
	ID                                         int
	Project, Tracker, Status, Priority, Author schema.Option
	Assignee                                   *schema.Option `json:"assigned_to"`
	Category                                   schema.Option
	Version                                    schema.Option `json:"fixed_version"`
	Private                                    bool          `json:"is_private"`
	Custom                                     []customField `json:"custom_fields"`
	Created                                    time.Time     `json:"created_on"`
	Updated                                    time.Time     `json:"updated_on"`
	Allowed                                    schema.Index  `json:"allowed_statuses"`
	// SpentHours is nil if time tracking is off or hidden from the account.
	SpentHours  *float64 `json:"spent_hours"`
	Journals    []journal
	Attachments []attachment
	Children    []struct{}

	doc     map[string]any      // the same JSON, for the field table
	summary *connectors.Summary // set by project.listSummarized
}

func (i *issue) key() connectors.Key { return connectors.Key(strconv.Itoa(i.ID)) }

func (i *issue) customText(name string) string {
	for _, c := range i.Custom {
		if text, ok := c.Value.(string); ok && c.Name == name {
			return text
		}
	}
	return ""
}

// Read makes one call per issue, and one more if it has selected time entries.
// Metadata, users and permissions are cached.
func (p *project) Read(ctx context.Context, keys []connectors.Key, sel connectors.Selection) []connectors.ReadResult {
	return batch.ReadEach(ctx, keys, sel, func(ctx context.Context, key connectors.Key, sel connectors.Selection) (connectors.Record, error) {
		i, err := p.getIssue(ctx, key, p.readIncludes())
		if err != nil {
			return connectors.Record{}, err
		}
		return p.record(ctx, i, sel)
	})
}

func (p *project) readIncludes() string {
	if p.options.ReadTransitions {
		return "journals,attachments,children,allowed_statuses"
	}
	return "journals,attachments,children"
}

func issuePath(key connectors.Key) string { return httpx.Path("issues", string(key)+".json") }

// getIssue enforces the scope: an issue of another project is ClassNotFound. Every
// operation on an existing issue starts with it.
func (p *project) getIssue(ctx context.Context, key connectors.Key, include string) (*issue, error) {
	if !schema.IsID(key) {
		return nil, p.NotFound("read issue", "the key is not an issue id")
	}
	m, err := p.metadata.Get(ctx, p.loadMetadata)
	if err != nil {
		return nil, err
	}
	op := "read issue " + string(key)
	i, err := p.fetchIssue(ctx, httpx.Get(op, issuePath(key), url.Values{"include": {include}}))
	switch {
	case err != nil:
		return nil, err
	case i.key() != key:
		return nil, p.Missing(op, "id")
	case i.Project.ID != m.projectID:
		return nil, connectors.MovedOut(p.env.Name, op, "in another project")
	}
	return i, nil
}

// fetchIssue sends r and returns the issue in the response. If that is invalid, the Field of the error is the member at fault.
func (p *project) fetchIssue(ctx context.Context, r httpx.Request) (*issue, error) {
	res, err := p.Do(ctx, r)
	if err != nil {
		return nil, err
	}
	unexpected := func(member, problem string) error {
		e := p.Unexpected(r, problem)
		e.Field = member
		return e
	}
	var typed struct{ Issue *issue }
	var untyped struct{ Issue map[string]any }
	if err := cmp.Or(res.Decode(&typed), res.Decode(&untyped)); err != nil {
		return nil, unexpected("issue", err.Error())
	}
	var invalid string
	switch i := typed.Issue; {
	case i == nil:
		invalid = "issue"
	case i.ID <= 0:
		invalid = "id"
	case i.Project.ID <= 0:
		invalid = "project"
	case i.Status.Name == "":
		invalid = "status"
	case i.Created.IsZero():
		invalid = "created_on"
	case i.Updated.IsZero():
		invalid = "updated_on"
	default:
		i.setDocument(untyped.Issue)
		return i, nil
	}
	return nil, unexpected(invalid, "it has no valid "+invalid)
}

// setDocument sets i.doc from the issue's JSON.
func (i *issue) setDocument(members map[string]any) {
	custom := map[string]any{}
	for _, c := range i.Custom {
		custom[strconv.Itoa(c.ID)] = c.Value
	}
	i.doc = map[string]any{"assigned_to": nil, "parent": nil, fieldCategory: nil, fieldVersion: nil} // Redmine omits these if they are empty
	maps.Copy(i.doc, members)
	i.doc[customValues] = custom
}

func (p *project) record(ctx context.Context, i *issue, sel connectors.Selection) (connectors.Record, error) {
	m, err := p.metadata.Get(ctx, p.loadMetadata)
	if err == nil && !m.covers(i) {
		m, err = p.metadata.GetFresh(ctx, refreshInterval, p.loadMetadata)
	}
	if err != nil {
		return connectors.Record{}, err
	}
	id := string(i.key())
	rec := connectors.Record{
		Key: i.key(), Number: "#" + id, URL: p.env.BaseURL() + "/issues/" + id,
		Restricted: i.Private, Created: i.Created.UTC(), Updated: i.Updated.UTC(),
	}
	rec.Correlation, rec.PairKey = connectors.SplitKeyField(i.customText(p.options.CorrelationField))
	if i.Allowed != nil {
		rec.Workflows = map[string]connectors.Workflow{fieldStatus: {i.Status.Name: i.Allowed.Names()}}
	}
	if rec.CreatedBy, err = p.actor(ctx, m, i.Author); err != nil {
		return rec, err
	}
	table := p.table(m, i.Custom)
	if err := p.readFields(ctx, table, i, &rec); err != nil {
		return rec, err
	}
	for _, c := range m.custom { // each tracker has its own custom fields
		if _, has := table.Lookup(c.Name); !has && c.Name != p.options.CorrelationField {
			rec.Inapplicable = lists.Add(rec.Inapplicable, c.Name)
		}
	}
	if err := p.readJournals(ctx, m, table, i, &rec); err != nil {
		return rec, err
	}
	if err := p.nameRecord(ctx, i, sel, &rec); err != nil {
		return rec, err
	}
	if err := p.nameMentions(ctx, &rec); err != nil {
		return rec, err
	}
	if err := p.readAttachments(ctx, m, i, &rec); err != nil {
		return rec, err
	}
	if p.readsTimeEntries(i, sel) && *i.SpentHours > 0 {
		if err := p.readTimeEntries(ctx, m, &rec); err != nil {
			return rec, err
		}
	}
	rec.Revision = revision(i, &rec)
	rec.Partial, err = p.partialCollections(ctx, i, &rec, sel)
	if sel.HasCollection(connectors.Comments) && slices.Contains(rec.Partial, connectors.Comments) { // only private notes need a permission
		rec.PublicOnly = []connectors.Collection{connectors.Comments}
		markLooseFiles(i, &rec)
	}
	return rec, err
}

func (p *project) readFields(ctx context.Context, table schema.Table, i *issue, rec *connectors.Record) (err error) {
	if rec.Fields, err = table.Read(p.env.Name, i.doc, connectors.Selection{}); err != nil {
		return err
	}
	for _, field := range derivedFields {
		if p.isDerived(i, field) {
			delete(rec.Fields, field)
			rec.Computed = append(rec.Computed, field)
		}
	}
	if i.Assignee != nil {
		assignee, err := p.person(ctx, *i.Assignee)
		if err != nil {
			return err
		}
		rec.Fields[fieldAssignee] = value.Text(assignee.Ref())
		rec.SetPerson(assignee.Ref(), assignee)
	}
	return nil
}

// revision combines three parts. updated_on misses a second update within one
// second, which the last journal id catches. Neither changes when a note or a time
// entry is edited, which the hash catches.
func revision(i *issue, rec *connectors.Record) string {
	lastJournal := 0
	for _, j := range i.Journals {
		lastJournal = max(lastJournal, j.ID)
	}
	hash := fnv.New32a()
	for _, e := range slices.Concat(rec.Comments(), rec.Worklogs()) {
		fmt.Fprintf(hash, "%s %d %t %q\n", e.Key, e.Seconds, e.Internal, e.Body)
	}
	return fmt.Sprintf("%s/%d/%08x", i.Updated.UTC().Format(time.RFC3339), lastJournal, hash.Sum32())
}
