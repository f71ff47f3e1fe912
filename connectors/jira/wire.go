package jira

import (
	"cmp"
	"encoding/json"
	"errors"
	"strconv"
	"strings"
	"time"

	"github.com/entente-sync/entente/connectors/kit/httpx"
)

// timeLayout is Jira's timestamp format. It is not RFC 3339: the zone has no colon.
const timeLayout = "2006-01-02T15:04:05.000-0700"

// timestamp is a time in a response. Null leaves it zero.
type timestamp struct{ time.Time }

func (t *timestamp) UnmarshalJSON(data []byte) error {
	var text string
	if err := json.Unmarshal(data, &text); err != nil || text == "" {
		return err
	}
	for _, layout := range []string{"2006-01-02T15:04:05-0700", time.RFC3339} {
		if parsed, err := time.Parse(layout, text); err == nil {
			t.Time = parsed.UTC()
			return nil
		}
	}
	return errors.New("a timestamp has an unknown format")
}

// issue is an issue in a response or a webhook.
type issue struct {
	ID     string
	Key    string
	Fields issueFields
	// Properties holds the entity properties that the request named.
	Properties  map[string]json.RawMessage
	Changelog   *changelog
	Transitions []transition
	EditMeta    struct{ Fields map[string]fieldMeta }
}

// issueFields holds the fields that the connector itself needs, and the JSON of
// all fields.
type issueFields struct {
	Project struct {
		Key            string
		ProjectTypeKey string
	}
	Created, Updated timestamp
	Creator          *user
	Status           status
	IssueType        issueType
	Parent           parentIssue
	Subtasks         []struct{}
	Security         *named
	IssueRestriction struct{ IssueRestrictions map[string]any } // lists by kind, such as "projectrole"
	IssueLinks       []issueLink
	Attachment       []attachment
	Comment          *entryPage
	Worklog          *entryPage

	raw map[string]any // numbers are json.Number
}

func (f *issueFields) UnmarshalJSON(data []byte) error {
	type plain issueFields
	if err := json.Unmarshal(data, (*plain)(f)); err != nil {
		return err
	}
	return httpx.DecodeJSON(data, &f.raw)
}

func (i *issue) valid() bool { return i != nil && isID(i.ID) && !i.Fields.Updated.IsZero() }

// revision is the time of the last change, in Unix milliseconds.
func (i *issue) revision() string { return formatMillis(i.Fields.Updated.Time) }

// number is the part of the issue key after the project key, or 0.
func (i *issue) number() int64 {
	n, _ := strconv.ParseInt(i.Key[strings.LastIndex(i.Key, "-")+1:], 10, 64)
	return n
}

// inServiceProject reports whether the issue is in a Jira Service Management
// project, where customers see only some comments and attachments.
func (i *issue) inServiceProject() bool { return i.Fields.Project.ProjectTypeKey == "service_desk" }

// isID reports whether s is a numeric id. Only such text goes into paths and JQL.
func isID(s string) bool {
	n, err := strconv.ParseInt(s, 10, 64)
	return err == nil && n > 0 && strconv.FormatInt(n, 10) == s
}

// formatMillis returns t in Unix milliseconds, the form of revisions and of times in JQL.
func formatMillis(t time.Time) string { return strconv.FormatInt(t.UnixMilli(), 10) }

// named is a priority, a component, an option of a select list, or the like.
type named struct {
	ID    string
	Name  string
	Value string // the text of an option
	Key   string // of a project or an issue
	// Children are the second level of a cascading select.
	Children []named
}

// UnmarshalJSON also accepts plain text, the form of some allowed values.
func (n *named) UnmarshalJSON(data []byte) error {
	if json.Unmarshal(data, &n.Value) == nil {
		return nil
	}
	var members struct{ ID, Name, Value, Key, Children any } // apps use other types than text
	if err := json.Unmarshal(data, &members); err != nil {
		return err
	}
	n.ID, _ = members.ID.(string)
	n.Name, _ = members.Name.(string)
	n.Value, _ = members.Value.(string)
	n.Key, _ = members.Key.(string)
	if members.Children != nil {
		n.Children, _ = reshape[[]named](members.Children) // those of an app are not options
	}
	return nil
}

func (n named) text() string { return cmp.Or(n.Name, n.Value) }

type status struct {
	ID             string
	Name           string
	StatusCategory struct{ Key string }
}

type user struct {
	AccountID    string // Cloud
	AccountType  string // Cloud: atlassian, customer or app
	Name, Key    string // Data Center: the login name, and a key that survives renaming
	EmailAddress string
	DisplayName  string
}

type changelog struct {
	Total     int
	Histories []changeGroup
}

// changeGroup is the changes of one edit.
type changeGroup struct {
	ID      string
	Author  *user
	Created timestamp
	Items   []changeItem
}

// changeItem is the change of one field. From and To hold ids, and FromString and
// ToString display text.
type changeItem struct {
	Field, FieldType     string
	FieldID              string // Cloud only, and not for every field
	From, To             string
	FromString, ToString string
}

type transition struct {
	ID        string
	To        status
	HasScreen *bool // Cloud only
	Fields    map[string]fieldMeta
}

// fieldMeta describes a field on a create or transition screen.
type fieldMeta struct {
	FieldID         string
	Required        bool
	HasDefaultValue bool
	AllowedValues   []named
}

// entryPage is a page of comments or of worklogs.
type entryPage struct {
	Total    int
	Comments []entry
	Worklogs []entry
}

// entry is a comment or a worklog.
type entry struct {
	ID               string
	Author           *user
	Created, Updated timestamp
	Visibility       *visibility
	Properties       []property

	Body         any
	RenderedBody string // HTML, on request
	JSDPublic    *bool
	ParentID     json.Number // of a reply in a thread, on Cloud
	// JSDAuthorCanSeeRequest is false on Cloud for the e-mail of someone who is no participant.
	JSDAuthorCanSeeRequest *bool

	Comment          any
	Started          timestamp
	TimeSpentSeconds int64
}

// visibility restricts a comment or a worklog to a project role or a group.
type visibility struct {
	Type  string `json:"type"`
	Value string `json:"value"`
}

type property struct {
	Key   string          `json:"key"`
	Value json.RawMessage `json:"value"`
}

type attachment struct {
	ID       string
	Filename string
	MimeType string
	Size     int64
	Author   *user
	Created  timestamp
}

type linkType struct {
	ID, Name        string
	Inward, Outward string
}

// issueLink is a link as seen from one of its issues. Only the other end is set.
type issueLink struct {
	ID                        string
	Type                      linkType
	InwardIssue, OutwardIssue *named
}
