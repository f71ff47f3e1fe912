package salesforce

import (
	"fmt"
	"strings"

	"github.com/entente-sync/entente/connectors"
)

// commentKind describes an object whose records are synced as comments.
type commentKind struct {
	// relationship leads from a record to its comments, which are written as sobject.
	relationship, sobject string
	body                  string
	maxLength, maxBytes   int
	// condition selects the rows that users wrote.
	condition string
}

var (
	caseComments = commentKind{relationship: "CaseComments", sobject: "CaseComment", body: "CommentBody", maxLength: 4000, maxBytes: 4000}
	// Feed posts are read through an object such as CaseFeed, because a query of
	// FeedItem needs the permission View All Data.
	feedPosts = commentKind{
		relationship: "Feeds", sobject: "FeedItem", body: "Body", maxLength: 10000, condition: "Type IN ('TextPost','LinkPost','ContentPost')",
	}
)

func (k *commentKind) columns(m *metadata) []string {
	columns := []string{"Id", "CreatedDate", "CreatedById", "LastModifiedDate", k.body}
	switch {
	case k == &caseComments:
		return append(columns, "IsPublished")
	case m.feedVisibility:
		return append(columns, "IsRichText", "Visibility")
	}
	return append(columns, "IsRichText")
}

// entries converts rows. A comment is internal unless it is explicitly public.
func (k *commentKind) entries(rows []row) []connectors.Entry {
	var entries []connectors.Entry
	for _, r := range rows {
		e := connectors.Entry{
			Key: r.id(), At: r.time("CreatedDate"), Author: actorOf(r), Body: r.text(k.body), Format: connectors.FormatPlain,
			Internal: !r.is("IsPublished") && r.text("Visibility") != allUsers,
		}
		if r.is("IsRichText") {
			e.Format = connectors.FormatHTML
		}
		// A reply or a like changes this time on a feed post too.
		if edited := r.time("LastModifiedDate"); k == &caseComments && edited.After(e.At) {
			e.Edited = edited
		}
		if e.Body != "" { // a post that only shares a file
			entries = append(entries, e)
		}
	}
	return entries
}

// The Visibility of a post or a file that customers can see, and of one that they cannot.
const (
	allUsers      = "AllUsers"
	internalUsers = "InternalUsers"
)

func visibility(internal bool) string {
	if internal {
		return internalUsers
	}
	return allUsers
}

// commentValues returns the columns for the content of a comment. Its visibility is
// always explicit.
func (o *object) commentValues(m *metadata, w connectors.Write) (map[string]any, error) {
	k, body := o.comments, w.Entry.Body
	problem := ""
	switch {
	case m.children[k.relationship] == "":
		problem = "the object has no " + k.relationship + " that the user can see; turn on feed tracking, or change scope.comments"
	case strings.TrimSpace(body) == "":
		problem = "the comment is empty"
	case k.maxBytes > 0 && len(body) > k.maxBytes:
		problem = fmt.Sprintf("a case comment is limited to %d bytes", k.maxBytes)
	}
	if problem != "" {
		return nil, o.Rejected(w.Kind.String(), string(connectors.Comments), problem)
	}
	values := map[string]any{k.body: body}
	if k == &caseComments {
		values["IsPublished"] = !w.Entry.Internal
	} else if m.feedVisibility {
		values["Visibility"] = visibility(w.Entry.Internal)
	}
	return values, nil
}
