package servicedeskplus

import (
	"cmp"
	"context"
	"net/http"
	"slices"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/connectors/kit/schema"
)

const maxCachedNoteLists = 500

const memberResolution = "resolution"

// noResolutions is the value of Scope.Resolutions with which a resolution is no comment.
const noResolutions = "none"

type note struct {
	id, body      string
	added, edited time.Time
	author        document
	public        bool
}

// noteList holds the notes of a record at one of its revisions.
type noteList struct {
	revision string
	notes    []note
	complete bool
}

// noteOf converts a note. The editions name the author and the time differently.
func noteOf(d document) note {
	n := note{
		id: text(d, "id"), body: text(d, "description"), public: d["show_to_requester"] == true,
		added:  timeOf(child(d, "added_time", "created_time", "performed_time")),
		author: child(d, "added_by", "created_by", "performed_by"),
	}
	if edited := timeOf(child(d, "last_updated_time")); edited.After(n.added) {
		n.edited = edited
	}
	return n
}

// readNotes returns the notes of the record d. It makes no call if it has them for
// this revision, except in a sweep.
func (o *object) readNotes(ctx context.Context, d document) (noteList, error) {
	if d["has_notes"] == false {
		return noteList{complete: true}, nil
	}
	key := keyOf(d)
	id, revision := recordID{o.module, key}, o.revision(d)
	cached := o.notes.Peek(id)
	if connectors.PriorityOf(ctx) == connectors.PrioritySweep {
		cached = noteList{}
	}
	if revision != "" && cached.revision == revision {
		return cached, nil
	}
	list := noteList{revision: revision, complete: true}
	for start, more := 1, true; more; {
		info := listInfo{RowCount: pageSize, StartIndex: start}
		page, err := o.fetchRows(ctx, listRequest("list the notes of "+o.describe(key), o.module.path(key, "notes"), info), "notes")
		if err != nil {
			return noteList{}, err
		}
		for _, row := range page.rows {
			n, err := o.completeNote(ctx, key, row, cached)
			if httpx.IsNotFound(err) { // deleted since the listing
				continue
			}
			if err != nil {
				return noteList{}, err
			}
			list.notes = append(list.notes, n)
		}
		// Paging by offset skips a note if another one is deleted meanwhile.
		start, more, list.complete = start+len(page.rows), page.more, list.complete && !page.more
	}
	slices.SortFunc(list.notes, func(a, b note) int { return cmp.Or(a.added.Compare(b.added), schema.CompareIDs(a.id, b.id)) })
	list.notes = slices.CompactFunc(list.notes, func(a, b note) bool { return a.id == b.id })
	o.notes.Put(id, list)
	return list, nil
}

// completeNote adds the text, which on-premises servers leave out of listings.
func (o *object) completeNote(ctx context.Context, key connectors.Key, row document, cached noteList) (note, error) {
	n := noteOf(row)
	if _, ok := row["description"]; ok {
		return n, nil
	}
	_, hasEditTime := row["last_updated_time"]
	if i := slices.IndexFunc(cached.notes, func(c note) bool { return c.id == n.id && c.edited.Equal(n.edited) }); i >= 0 && hasEditTime {
		n.body = cached.notes[i].body
		return n, nil
	}
	d, err := o.entity(ctx, httpx.Get("read a note of "+o.describe(key), o.module.path(key, "notes", n.id), nil), o.noteMember())
	return noteOf(d), err
}

// noteMember returns the JSON member that holds one note.
func (o *object) noteMember() string {
	if o.cloud && o.module == requests {
		return "request_note"
	}
	return "note"
}

// expireNotes makes the next read list the notes again, whatever the record's revision.
func (c *connection) expireNotes(id recordID) {
	if cached := c.notes.Peek(id); cached.revision != "" {
		cached.revision = ""
		c.notes.Put(id, cached)
	}
}

// comments converts notes. Those of problems and changes are for technicians only, so
// they are internal unless the agent added them.
func (o *object) comments(list noteList) (entries []connectors.Entry) {
	for _, n := range list.notes {
		author := o.self.user(n.author)
		entries = append(entries, connectors.Entry{
			Key: n.id, At: n.added, Edited: n.edited, Author: author, Body: o.linkImages(n.body), Format: connectors.FormatHTML,
			Internal: !n.public && (o.module == requests || !author.Self),
		})
	}
	return entries
}

// withResolution adds the resolution of the request d to its comments, because the requester reads that. It leaves out a
// resolution that the account has written, or may have.
func (o *object) withResolution(comments []connectors.Entry, d document) []connectors.Entry {
	r := child(d, memberResolution)
	e := connectors.Entry{
		Key: memberResolution, At: timeOf(child(r, "submitted_on")), Author: o.self.user(child(r, "submitted_by")),
		Body: o.linkImages(text(r, "content")), Format: connectors.FormatHTML,
	}
	if o.module != requests || o.scope.Resolutions == noResolutions || e.Body == "" || e.Author.ID == "" || e.Author.Self {
		return comments
	}
	comments = append(comments, e)
	slices.SortStableFunc(comments, func(a, b connectors.Entry) int { return a.At.Compare(b.At) })
	return comments
}

// writeNote adds, updates or deletes a note, and returns its id.
func (o *object) writeNote(ctx context.Context, w connectors.Write) (string, error) {
	r := httpx.Request{Op: "write a note of " + o.describe(w.Key), Path: o.module.path(w.Key, "notes", w.Entry.Key)}
	content := document{"description": w.Entry.Body}
	if o.module == requests {
		content["show_to_requester"] = !w.Entry.Internal
	} else if w.Entry.Internal {
		return "", o.Rejected(r.Op, string(w.Collection), "the notes of "+o.module.plural+" have no visibility")
	}
	defer o.expireNotes(recordID{o.module, w.Key})
	switch w.Kind {
	case connectors.WriteDeleteEntry:
		r.Method = http.MethodDelete
		_, _, err := o.call(ctx, r, "")
		return "", err
	case connectors.WriteUpdateEntry:
		r.Method = http.MethodPut
	default:
		r.Method, r.Path = http.MethodPost, o.module.path(w.Key, "notes")
	}
	r.Body = document{o.noteMember(): content}
	d, err := o.entity(ctx, r, o.noteMember())
	if err != nil {
		return "", err
	}
	n := noteOf(d)
	if w.Kind == connectors.WriteAddEntry {
		o.self.learn(o.env, personOf(n.author))
	}
	return n.id, nil
}
