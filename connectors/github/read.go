package github

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/batch"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/connectors/kit/inline"
	"github.com/entente-sync/entente/connectors/kit/schema"
	"github.com/entente-sync/entente/crdt/value"
)

// snapshot is an issue with the child lists that were read together with it.
type snapshot struct {
	issue
	comments               []comment
	events                 []event
	hasComments, hasEvents bool // the list is complete
}

// Read implements connectors.Source.
func (o *object) Read(ctx context.Context, keys []connectors.Key, sel connectors.Selection) []connectors.ReadResult {
	narrowed, err := o.narrow(ctx, sel)
	if err != nil {
		return slices.Repeat([]connectors.ReadResult{{Err: err}}, len(keys))
	}
	results := o.read(ctx, keys, narrowed)
	for i := range results {
		if r := &results[i]; r.Record.Fields != nil && sel.HasField(fieldType) && !narrowed.HasField(fieldType) {
			r.Record.Inapplicable = []string{fieldType}
		}
	}
	return results
}

func (o *object) read(ctx context.Context, keys []connectors.Key, sel connectors.Selection) []connectors.ReadResult {
	if !o.usesGraphQL() {
		return batch.ReadEach(ctx, keys, sel, o.readREST)
	}
	return batch.ReadChunks(ctx, o.env.Name, keys, readBatch, func(ctx context.Context, keys []connectors.Key) (batch.Records, error) {
		found, err := o.queryIssues(ctx, keys, sel)
		if err != nil {
			return nil, err
		}
		results := make(batch.Records, len(keys))
		for _, key := range keys {
			var r connectors.ReadResult
			switch s, ok := found[key]; {
			case !ok:
				// Unlike REST, GraphQL does not report why an issue is missing.
				r.Record, r.Err = o.readREST(ctx, key, sel)
			case !o.inScope(s.issue):
				r.Err = o.outOfScope(s.Number)
			default:
				r.Record, r.Err = o.record(ctx, s, sel)
			}
			results[key] = r
		}
		return results, nil
	})
}

func (o *object) readREST(ctx context.Context, key connectors.Key, sel connectors.Selection) (connectors.Record, error) {
	is, err := o.getIssue(ctx, numberOf(key))
	if errors.Is(err, errDeleted) {
		return connectors.Record{Key: key, Deleted: true}, nil
	}
	if err != nil {
		return connectors.Record{}, err
	}
	return o.record(ctx, snapshot{issue: is, hasComments: is.Comments == 0}, sel)
}

// getIssue returns an issue that is in scope. Any other is ClassNotFound, and the
// error of a deleted one wraps errDeleted.
func (o *object) getIssue(ctx context.Context, number int) (issue, error) {
	r := httpx.Get(fmt.Sprint("read issue ", number), o.path("issues", number), nil)
	if number == 0 {
		return issue{}, o.NotFound("read an issue", "the key is not an issue number")
	}
	is, err := fetch[issue](ctx, o.connection, r)
	if err != nil {
		return issue{}, err
	}
	if !o.isRepository(is.RepositoryURL) || is.Number != number {
		// The request was redirected. That proves a transfer if the repository is still there.
		if _, err := o.loadRepository(ctx); err != nil {
			return issue{}, err
		}
		return issue{}, connectors.MovedOut(o.env.Name, r.Op, "in another repository now")
	}
	if !o.inScope(is) {
		return issue{}, o.outOfScope(number)
	}
	return is, nil
}

func (o *object) outOfScope(number int) error {
	return connectors.MovedOut(o.env.Name, fmt.Sprint("read issue ", number), "a pull request, or lacks a label that selects the issues")
}

// record converts an issue. It fetches the selected lists that s lacks.
func (o *object) record(ctx context.Context, s snapshot, sel connectors.Selection) (connectors.Record, error) {
	self, err := o.self(ctx)
	if err != nil {
		return connectors.Record{}, err
	}
	if o.selectsHistory(sel) && !s.hasEvents {
		if s.events, err = fetchAll(ctx, o.connection, fmt.Sprint("read the timeline of issue ", s.Number), o.path("issues", s.Number, "timeline"), eventID); err != nil {
			return connectors.Record{}, err
		}
	}
	if o.selectsComments(sel) && !s.hasComments {
		if s.comments, err = fetchAll(ctx, o.connection, fmt.Sprint("read the comments of issue ", s.Number), o.path("issues", s.Number, "comments"), commentID); err != nil {
			return connectors.Record{}, err
		}
	}
	if err := o.nameAuthors(ctx, &s, self); err != nil {
		return connectors.Record{}, err
	}
	s.Comments = len(s.comments) // the revision must not count one that a lagging list lacks
	o.targets.Put(s.Number, targetOf(s.issue, self))

	body, m := cutMarker(s.Body, s.User, self)
	rec := connectors.Record{
		Key: keyOf(s.Number), Number: "#" + strconv.Itoa(s.Number), URL: s.HTMLURL, Correlation: m.correlation, Revision: o.revision(s.issue, sel),
		Fields: o.values(s.issue, inline.Unshield(body)), People: map[string]connectors.Person{},
		Created: s.CreatedAt, Updated: s.UpdatedAt, CreatedBy: s.User.actor(self),
	}
	rec.History = o.history(s.events, rec.Fields, sel, self)
	maps.DeleteFunc(rec.Fields, func(name string, _ value.Value) bool { return !o.selects(sel, name) })
	for _, u := range append(s.Assignees, s.User) {
		if u.valid() {
			rec.People[u.Login] = u.person()
		}
	}
	if o.selectsComments(sel) {
		o.setEntries(&rec, s.comments, self)
		o.uploaded.Add(&rec, o.uploads(s.issue, rec.Comments(), self), o.env.Now())
	} else {
		rec.Partial = []connectors.Collection{connectors.Comments, connectors.Attachments}
	}
	if err := o.nameMentions(ctx, &rec); err != nil {
		return connectors.Record{}, err
	}
	return rec, nil
}

// revision returns a digest of what a list of issues and a read both show. updated_at alone has whole seconds, and does not cover parents
// or renamed labels. The digest does not cover the edit of a comment, for which Changes lists the issue without a revision.
func (o *object) revision(is issue, sel connectors.Selection) string {
	state := binary.AppendVarint(nil, is.UpdatedAt.Unix())
	if o.selectsComments(sel) {
		state = binary.AppendVarint(state, int64(is.Comments))
	}
	values := o.values(is, is.Body)
	maps.DeleteFunc(values, func(name string, v value.Value) bool {
		return !o.selects(sel, name) || name == fieldType && v.IsNull() // a listing does not narrow its selection
	})
	return schema.Digest(value.Map(values).Append(state), 12)
}

func commentID(c comment) int64 { return c.ID }

// eventID is 0 for the entries of a timeline that change no field. Comments are
// among them, and have ids from another sequence.
func eventID(e event) int64 {
	if eventFields[e.Event] == "" {
		return 0
	}
	return e.ID
}

func (o *object) setEntries(rec *connectors.Record, list []comment, self string) {
	var comments, files []connectors.Entry
	for _, c := range list {
		body, m := cutMarker(c.Body, c.User, self)
		e := connectors.Entry{Key: strconv.FormatInt(c.ID, 10), At: c.CreatedAt, Author: c.User.actor(self), Correlation: m.correlation}
		if m.file != nil && o.storesFiles() {
			e.Name, e.Media, e.Bytes = m.file.name, m.file.media, m.file.bytes
			e.URL = assetURL(body)
			files = append(files, e)
			continue
		}
		for _, f := range m.files {
			files = append(files, connectors.Entry{
				Key: f.key(e.Key), At: e.At, Author: e.Author, Comment: e.Key, Name: f.name, Media: f.media, Bytes: f.bytes, URL: f.url,
			})
		}
		e.Body, e.Format = body, connectors.FormatMarkdown
		e.Internal = c.Minimized != nil && !e.Author.Self // a hidden copy must stay editable
		if c.UpdatedAt.After(c.CreatedAt) {
			e.Edited = c.UpdatedAt
		}
		comments = append(comments, e)
	}
	rec.SetEntries(connectors.Comments, comments)
	rec.SetEntries(connectors.Attachments, files)
}

func (o *object) loadRepository(ctx context.Context) (repository, error) {
	r := httpx.Get("read the repository", o.path(), nil)
	repo, err := fetch[repository](ctx, o.connection, r)
	if err != nil {
		return repository{}, o.repositoryError(err)
	}
	if !strings.EqualFold(repo.FullName, o.scope.Repository) {
		return repository{}, o.renamed(r.Op)
	}
	return repo, nil
}

// lacksPushAccess reports whether GitHub would silently drop labels, assignees,
// milestones and types. For an app, the repository does not show its permissions.
func (o *object) lacksPushAccess(r repository) bool {
	return o.env.Auth.Method != connectors.AuthApp && r.Permissions.Pull && !r.Permissions.Push
}

// Check implements connectors.Checker. Read-only access is enough for a binding that only sends.
func (o *object) Check(ctx context.Context) error {
	if _, err := o.self(ctx); err != nil {
		return err
	}
	repo, err := o.loadRepository(ctx)
	if err != nil {
		return err
	}
	if !repo.HasIssues {
		return o.Denied("check", "issues are turned off in the settings of "+o.scope.Repository)
	}
	if _, err := fetchPage[issue](ctx, o.connection, o.listIssues(nil, "desc", 1)); err != nil {
		return o.repositoryError(err)
	}
	if o.usesGraphQL() {
		all, err := o.narrow(ctx, connectors.Selection{})
		if err != nil {
			return err
		}
		if _, err := o.queryIssues(ctx, []connectors.Key{"1"}, all); err != nil {
			return err
		}
	}
	if o.storesFiles() {
		_, err = o.loadRelease(ctx)
	}
	return err
}

// CheckWrites implements connectors.WriteChecker. The repository shows the account's role. Only a classic token
// also reveals what the token itself may do.
func (o *object) CheckWrites(ctx context.Context, needs connectors.Needs) (string, error) {
	const op = "check permissions"
	var repo repository
	resp, err := o.JSON(ctx, httpx.Get(op, o.path(), nil), &repo)
	if err != nil {
		return "", o.repositoryError(err)
	}
	var unchecked string
	var missing []string
	if repo.Archived {
		missing = append(missing, "the repository is archived")
	}
	if needs.Deletes && o.env.Auth.Method != connectors.AuthApp && repo.Permissions.Pull && !repo.Permissions.Admin {
		missing = append(missing, "the account needs the role Admin to delete issues")
	} else if o.lacksPushAccess(repo) {
		missing = append(missing, "the account needs the role Write")
	}
	scopes := strings.Fields(strings.ReplaceAll(resp.Header.Get("X-OAuth-Scopes"), ",", " "))
	if len(scopes) == 0 {
		unchecked = "the permissions of the app or the fine-grained token, because GitHub does not list them with the repository"
	} else if !slices.Contains(scopes, "repo") && (repo.Private || !slices.Contains(scopes, "public_repo")) {
		missing = append(missing, "the token needs the OAuth scope repo")
	}
	if len(missing) > 0 {
		return unchecked, o.Denied(op, strings.Join(missing, "; "))
	}
	return unchecked, nil
}
