package rest

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/connectors/kit/merges"
	"github.com/entente-sync/entente/connectors/kit/schema"
	"github.com/entente-sync/entente/connectors/rest/template"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// comments is a compiled Comments.
type comments struct {
	*Comments
	list                *listing
	add, update, delete *sequence
	addedKeys           []*selector // one for each request of add, or nil if its response lacks the key
	format              connectors.TextFormat

	// changes lists the recent comments of all records, and changedRecord selects the key of one's record.
	changes       *listing
	changedRecord *selector
	since         timeFormat

	key, text, created, author, correlation, internal, inbound, filter, mergedFrom *selector

	authorDetails actorSelectors
}

func (c *compiler) comments(at string, in *Comments) *comments {
	if in == nil {
		return nil
	}
	pick := func(key, text string) *selector { return c.selector(at+"."+key, text) }
	out := &comments{
		Comments: in, list: c.entries(at+".list", in.List),
		format: connectors.TextFormat(c.oneOf(at+".format", in.Format, textFormats...)),
		key:    pick("key", cmp.Or(in.Key, "id")), text: pick("text", cmp.Or(in.Text, "body")), created: pick("created", in.Created),
		author: pick("author", in.Author), correlation: pick("correlation", in.Correlation),
		authorDetails: actorSelectors{
			name: pick("author_name", in.AuthorName), email: pick("author_email", in.AuthorEmail), customer: pick("customer", in.Customer),
		},
		internal: pick("internal", in.Internal), inbound: pick("inbound", in.Inbound), filter: pick("filter", in.Filter),
		mergedFrom: c.selector(at+".merged_from", in.MergedFrom, "record", "late"),
	}
	if in.Changes != nil {
		out.changes, out.changedRecord = c.listing(at+".changes", in.Changes.Listing, "since"), pick("changes.record", in.Changes.Record)
		out.since = c.timeFormat(at+".changes.time_format", in.Changes.TimeFormat)
		if c.mustUse(out.changes.request, "since"); out.changedRecord == nil {
			c.fail(at+".changes.record", "set it to the selector of the key of a comment's record")
		}
	}
	out.add = compileSequence(c, at+".add", in.Add, http.MethodPost, "key", "record", "text", "internal", "correlation").mustUse(c, "text")
	for i, step := range in.Add {
		out.addedKeys = append(out.addedKeys, c.selector(out.add.steps[i].setting+".key", step.Key))
	}
	out.update = compileSequence(c, at+".update", in.Update, http.MethodPatch, "key", "record", "text", "internal", "comment").mustUse(c, "comment").mustUse(c, "text")
	out.delete = compileSequence(c, at+".delete", in.Delete, http.MethodDelete, "key", "record", "comment").mustUse(c, "comment")
	switch {
	case out.mergedFrom != nil && out.mergedFrom.expression.Uses("late") && (in.Created == "" || !in.TouchesRecord):
		c.fail(at+".merged_from", "late needs created and touches_record")
	case in.Add == nil && (in.Update != nil || in.Delete != nil):
		c.fail(at, "update and delete need add")
	case in.Add != nil && in.Author == "" && !in.Marker:
		c.fail(at, "add needs author or marker, to recognize the agent's own comments")
	case out.add.uses("internal") && in.Internal == "":
		c.fail(at, "${internal} needs the setting internal")
	case in.Correlation != "" && (in.Marker || !out.add.uses("correlation")):
		c.fail(at+".correlation", "needs ${correlation} in add, and cannot be combined with marker")
	case in.Marker && out.format == connectors.FormatADF:
		c.fail(at+".marker", "cannot be used with the format adf")
	}
	return out
}

func (c *comments) capabilities(keepsVersions bool, f *files) connectors.CollectionCapabilities {
	caps := connectors.CollectionCapabilities{
		Add: c.add != nil, Update: c.update != nil, Delete: c.delete != nil, Complete: c.list.complete, Format: c.format, MaxLength: c.MaxLength,
		Internal: c.internal != nil && (c.add == nil || c.add.uses("internal")), ReadsInternal: c.internal != nil, KeepsVersions: keepsVersions && c.update != nil,
	}
	if f != nil {
		caps.Files = f.perComment
	}
	// Without an author, anybody's marker counts. Other formats show it.
	hidesMarker := c.Marker && c.author != nil && (c.format == connectors.FormatMarkdown || c.format == connectors.FormatHTML)
	caps.Correlation = caps.Add && (hidesMarker || c.correlation != nil)
	if c.Marker && c.MaxLength > 0 {
		caps.MaxLength = max(1, c.MaxLength-markerLength)
	}
	return caps
}

// missesComments reports whether Changes may not list a record that gets a comment.
func (r *resource) missesComments() bool {
	c := r.comments
	if c == nil || c.changes != nil || c.TouchesRecord || r.reread {
		return false
	}
	listed := c.list.isZero() && r.changes == nil && (r.read == nil || r.list.complete) // they are part of the digest
	return !listed
}

// commentedRecords returns the keys of the records that have got comments since a time.
func (o *object) commentedRecords(ctx context.Context, since time.Time) (keys []connectors.Key, err error) {
	c := o.comments
	err = o.conn.walk(ctx, o.op("list new comments of", ""), c.changes, o.vars.With("since", c.since.format(since)), func(r row) (bool, error) {
		p := r.picker()
		if key := p.text(c.changedRecord); key != "" {
			keys = append(keys, connectors.Key(key))
		}
		return true, p.err
	})
	return lists.SortedSet(keys), err
}

// comment is a comment with its text still protected, and its JSON.
type comment struct {
	connectors.Entry
	source document
	// carriesFile means that the agent added it only to attach a file, so that it is not synced itself.
	carriesFile bool
	// listed has the files that the agent has listed below the text. Body lacks that list.
	listed []listedFile
}

// children returns the rows of a listing about the record d. Without a request, they are part of d.
func (o *object) children(ctx context.Context, op string, l *listing, key connectors.Key, d document) ([]row, error) {
	if l.isZero() {
		return l.rows(d)
	}
	return o.conn.allRows(ctx, o.op(op, key), l, o.recordVars(key, d))
}

// readComments returns the comments of the record d, oldest first.
func (o *object) readComments(ctx context.Context, key connectors.Key, d document) ([]comment, error) {
	entries, err := o.readCommentsAndDrafts(ctx, key, d)
	return slices.DeleteFunc(entries, comment.isDraft), err
}

func (o *object) readCommentsAndDrafts(ctx context.Context, key connectors.Key, d document) (entries []comment, err error) {
	rows, err := o.children(ctx, "read comments of", o.comments.list, key, d)
	if err != nil {
		return nil, err
	}
	seen := map[string]bool{} // pages may overlap
	for _, r := range rows {
		r.vars = r.vars.With("record", d.json)
		e, err := o.comment(ctx, r)
		if err != nil {
			return nil, err
		}
		if e.Key != "" && !seen[e.Key] {
			e.Body = o.absolute(e.Body, d)
			carriesFile := o.files != nil && o.files.addsComment && e.Author.Self && carrierSyntax.MatchString(e.Body)
			c := comment{Entry: e, source: r.document, carriesFile: carriesFile}
			if o.files != nil && o.files.listedInText && e.Author.Self {
				c.Body, c.listed = o.files.cutList(e.Body)
			}
			if strings.TrimSpace(c.Body) == "" {
				c.Body = o.files.namesIn(c)
			}
			seen[e.Key], entries = true, append(entries, c)
		}
	}
	slices.SortStableFunc(entries, func(a, b comment) int { return compareEntries(a.Entry, b.Entry) })
	p := picker{document: d}
	created := p.time(o.created, o.conn.times)
	return entries, cmp.Or(p.err, o.markMerged(key, created, entries))
}

// markMerged sets MergedFrom in the comments of a record that was created at a time, which is zero if unknown.
func (o *object) markMerged(key connectors.Key, created time.Time, entries []comment) error {
	var p picker
	all := make([]*connectors.Entry, len(entries))
	for i := range entries {
		all[i] = &entries[i].Entry
	}
	err := o.merges.Mark(&connectors.Record{Key: key, Created: created}, all, func(i int, late bool) connectors.Key {
		p.document = entries[i].source
		p.vars = p.vars.With("late", late)
		if from := connectors.Key(p.text(o.comments.mergedFrom)); from != key {
			return from
		}
		return ""
	})
	return cmp.Or(p.err, err)
}

// newMergeLog returns the log for the variable late, or nil if the settings do not use that.
func (o *object) newMergeLog() *merges.Log {
	if c := o.comments; c == nil || c.mergedFrom == nil || !c.mergedFrom.expression.Uses("late") {
		return nil
	}
	return &merges.Log{State: o.memory.state, Name: func(key connectors.Key) string { return "comments-" + digest([]string{o.memory.key, string(key)}) }}
}

// compareEntries orders entries from the oldest to the newest.
func compareEntries(a, b connectors.Entry) int {
	serial := func(e connectors.Entry) int64 {
		n, _ := strconv.ParseInt(e.Key, 10, 64) // entries with other keys keep the API's order
		return n
	}
	return cmp.Or(a.At.Compare(b.At), cmp.Compare(serial(a), serial(b)))
}

// comment converts one row. The entry has no key if the filter rejects the row.
func (o *object) comment(ctx context.Context, r row) (e connectors.Entry, err error) {
	c, p := o.comments, r.picker()
	if c.filter != nil && !isSet(p.value(c.filter)) {
		return e, p.err
	}
	e = connectors.Entry{Key: r.name, At: p.time(c.created, o.conn.times), Format: c.format, Internal: isSet(p.value(c.internal))}
	if e.Key == "" {
		e.Key = p.id(c.key)
	}
	if tree, ok := p.value(c.text).(map[string]any); ok && c.format == connectors.FormatADF {
		e.Body = jsonText(tree)
	} else {
		e.Body = strings.ReplaceAll(p.text(c.text), "\r\n", "\n")
	}
	if e.Author, err = o.pickActor(ctx, &p, p.text(c.author), c.authorDetails); err != nil {
		return e, err
	}
	if key := p.optionalText(c.correlation); e.Author.Self && schema.IsCorrelation(key) {
		e.Correlation = key
	}
	e.Inbound = e.Internal && isSet(p.value(c.inbound))
	if c.Marker && (e.Author.Self || c.author == nil) {
		e.Body, e.Correlation = cutMarker(e.Body)
		e.Author.Self = e.Author.Self || e.Correlation != ""
	}
	return e, p.err
}

// writeComment adds, updates or deletes a comment. It returns the key of an added one, if the response has it.
func (o sink) writeComment(ctx context.Context, op string, w connectors.Write) (string, error) {
	c := o.comments
	if c == nil || w.Collection != connectors.Comments {
		return "", o.unsupported(op, string(w.Collection))
	}
	r := map[connectors.WriteKind]*sequence{connectors.WriteAddEntry: c.add, connectors.WriteUpdateEntry: c.update, connectors.WriteDeleteEntry: c.delete}[w.Kind]
	switch {
	case r == nil:
		return "", o.unsupported(op, "such comments")
	case w.Entry.Internal && !c.add.uses("internal"):
		return "", o.conn.fail(op, connectors.ClassInvalid, mismatch(c.add.setting, "an internal note needs ${internal}"))
	}
	vars, record, err := o.prepare(ctx, op, w, r != c.add || r.uses("record"))
	if err != nil {
		return "", err
	}
	var current comment
	if r != c.add {
		if current, err = o.ownComment(ctx, op, w, record); err != nil {
			return "", err
		}
		w.Correlation = current.Correlation
	}
	w.Entry.Body = withList(o.commentText(w.Entry.Body, nil), current.listed)
	return o.sendComment(ctx, op, r, vars, w)
}

// sendComment adds, updates or deletes a comment, whose text in w is already protected.
func (o sink) sendComment(ctx context.Context, op string, r *sequence, vars template.Vars, w connectors.Write) (string, error) {
	c := o.comments
	var text any = w.Entry.Body
	if c.Marker {
		text = withMarker(w.Entry.Body, w.Correlation)
	} else if c.format == connectors.FormatADF && r != c.delete {
		if err := httpx.DecodeJSON([]byte(w.Entry.Body), &text); err != nil {
			return "", o.conn.fail(op, connectors.ClassInvalid, err)
		}
	}
	vars["text"], vars["internal"], vars["comment"], vars["correlation"] = text, w.Entry.Internal, w.Entry.Key, cmp.Or(w.Correlation, schema.NewCorrelation())
	responses, err := o.conn.perform(ctx, op, r, vars, nil)
	if err != nil || r != c.add {
		return "", o.blame(err, nil)
	}
	at := slices.IndexFunc(c.addedKeys, func(s *selector) bool { return s != nil })
	if at < 0 {
		return "", nil // the response may describe the record, so the agent finds the comment by reading
	}
	p := responses[at].picker()
	key := p.id(c.addedKeys[at])
	if p.err != nil {
		return "", o.conn.fail(op, connectors.ClassAmbiguous, p.err)
	}
	return key, nil
}

// ownComment returns the comment that w changes, if the account wrote it on this record.
func (o sink) ownComment(ctx context.Context, op string, w connectors.Write, record document) (comment, error) {
	record, err := o.withIncludes(ctx, w.Key, record, connectors.Selection{})
	if err != nil {
		return comment{}, connectors.NotWritten(err)
	}
	entries, err := o.readComments(ctx, w.Key, record)
	if err != nil {
		return comment{}, connectors.NotWritten(o.malformed(op, err))
	}
	i := slices.IndexFunc(entries, func(e comment) bool { return e.Key == w.Entry.Key })
	switch {
	case i < 0:
		return comment{}, o.notFound(op, errors.New("the record has no such comment"))
	case !entries[i].Author.Self:
		return comment{}, o.conn.fail(op, connectors.ClassDenied, errors.New("the comment belongs to another account"))
	}
	return entries[i], nil
}
