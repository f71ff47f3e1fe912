package jira

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/connectors/kit/lookup"
	"github.com/entente-sync/entente/connectors/kit/schema"
	"github.com/entente-sync/entente/crdt/value"
)

const (
	// fieldSprint stands for the custom field of the type sprintType, whose id differs between sites.
	fieldSprint = "sprint"
	sprintType  = "com.pyxis.greenhopper.jira:gh-sprint"
	// backlog stands for the id of no sprint.
	backlog = "backlog"

	// agilePath is the root of the API of Jira Software. See https://developer.atlassian.com/cloud/jira/software/rest/.
	agilePath = "/rest/agile/1.0/"
	// maxListedBoards limits the calls that a schema takes, which most bindings do not need.
	maxListedBoards = 5
)

// sprint is an element of the sprint field or of a board's list.
type sprint struct {
	ID                        int64
	Name, State, CompleteDate string
}

func (s sprint) isClosed() bool { return strings.EqualFold(s.State, "closed") }

func sprintField(d fieldDefinition) field {
	f := withNoun(newField(fieldSprint, d.Name, connectors.FieldEnum, schema.Codec{Decode: sprintDecoder(false)}), nounSprint)
	f.id = d.ID
	return f
}

// decode converts the JSON of one of the issue's fields.
func (i *issue) decode(f field, raw any) (value.Value, error) {
	if f.Name == fieldSprint && i.Fields.Status.StatusCategory.Key == "done" {
		f.Codec.Decode = sprintDecoder(true)
	}
	return f.Decode(raw)
}

// sprintDecoder reads the active or future sprint from the list of all that an issue has been in. A done issue stays
// in its last sprint when that is closed, so that closing a sprint here does not empty a partner's.
func sprintDecoder(done bool) func(any) (value.Value, error) {
	return func(raw any) (value.Value, error) {
		list, ok := raw.([]any)
		if !ok {
			return value.Null(), errors.New("want a JSON array")
		}
		var last sprint
		for _, element := range list {
			s, err := parseSprint(element)
			switch {
			case err != nil:
				return value.Null(), err
			case !s.isClosed():
				return schema.Text(s.Name), nil
			case done && cmp.Or(strings.Compare(s.CompleteDate, last.CompleteDate), cmp.Compare(s.ID, last.ID)) > 0:
				last = s
			}
		}
		return schema.Text(last.Name), nil
	}
}

// sprintMember finds the members in Data Center's form of a sprint, which is Java's:
// com.atlassian.greenhopper.service.sprint.Sprint@4c9c41a5[id=7,rapidViewId=3,state=ACTIVE,name=Sprint 1,startDate=...].
// Their order differs between versions, and values are not escaped.
var sprintMember = regexp.MustCompile(`[\[,](id|rapidViewId|state|name|goal|startDate|endDate|completeDate|activatedDate|sequence|synced|autoStartStop|incompleteIssuesDestinationId)=`)

func parseSprint(raw any) (sprint, error) {
	text, isText := raw.(string)
	if !isText {
		return reshape[sprint](raw)
	}
	text = strings.TrimSuffix(text, "]")
	members, found := map[string]string{}, sprintMember.FindAllStringSubmatchIndex(text, -1)
	for i, at := range slices.Backward(found) { // the first of two wins, because the goal is any text
		end := len(text)
		if i+1 < len(found) {
			end = found[i+1][0]
		}
		members[text[at[2]:at[3]]] = text[at[1]:end]
	}
	id, err := strconv.ParseInt(members["id"], 10, 64)
	if err != nil || members["name"] == "" || members["state"] == "" {
		return sprint{}, errors.New("want a sprint with an id, a name and a state")
	}
	return sprint{ID: id, Name: members["name"], State: members["state"], CompleteDate: members["completeDate"]}, nil
}

// listAgile returns all pages of a list of the Agile API.
func listAgile[T any](ctx context.Context, c *connection, op, path string, query url.Values) (all []T, err error) {
	for {
		var page struct {
			IsLast *bool
			Values []T
		}
		paged := url.Values{"startAt": {strconv.Itoa(len(all))}, "maxResults": {"50"}}
		maps.Copy(paged, query)
		if err := c.get(ctx, op, agilePath+path, paged, &page); err != nil {
			return nil, err
		}
		if all = append(all, page.Values...); page.IsLast == nil || *page.IsLast || len(page.Values) == 0 {
			return all, nil
		}
	}
}

// sprintBoard is a board that has sprints turned on.
type sprintBoard struct {
	ID      int64
	Type    string
	sprints []sprint
}

// sprintBoards returns the boards that show the project's issues. limit is 0 for any number.
func (o *object) sprintBoards(ctx context.Context, limit int) (out []sprintBoard, err error) {
	boards, err := listAgile[sprintBoard](ctx, o.connection, "list boards", "board", url.Values{"projectKeyOrId": {o.project}})
	if err != nil {
		return nil, err
	}
	if boards = slices.DeleteFunc(boards, func(b sprintBoard) bool { return b.Type == "kanban" }); limit > 0 && len(boards) > limit {
		return nil, lookup.ErrTooMany
	}
	for _, b := range boards {
		b.sprints, err = listAgile[sprint](ctx, o.connection, "list sprints", "board/"+strconv.FormatInt(b.ID, 10)+"/sprint", nil)
		if httpx.IsInvalid(err) { // a team-managed board without the feature
			continue
		}
		if err != nil {
			return nil, err
		}
		out = append(out, b)
	}
	return out, nil
}

func (o *object) listSprints(ctx context.Context, maxBoards int) (items []lookup.Item, err error) {
	boards, err := o.sprintBoards(ctx, maxBoards)
	seen := map[int64]bool{} // boards with overlapping filters share sprints
	for _, b := range boards {
		for _, s := range b.sprints {
			if !seen[s.ID] {
				seen[s.ID], items = true, append(items, lookup.Item{ID: strconv.FormatInt(s.ID, 10), Name: s.Name, Retired: s.isClosed()})
			}
		}
	}
	return items, err
}

// createSprint adds a future sprint, which takes the permission Manage Sprints.
func (o *object) createSprint(ctx context.Context, name string) (string, error) {
	boards, err := o.sprintBoards(ctx, 0)
	if err != nil {
		return "", connectors.NotWritten(err)
	}
	if len(boards) != 1 {
		return "", o.Invalid(fieldSprint, fmt.Sprintf("the sprint is missing, and project %s has %d boards with sprints; create it on the right one", o.project, len(boards)))
	}
	var created sprint
	err = o.send(ctx, httpx.Post("create sprint", agilePath+"sprint", map[string]any{"name": name, "originBoardId": boards[0].ID}), &created)
	if created.ID == 0 {
		return "", err
	}
	return strconv.FormatInt(created.ID, 10), err
}

// sprintID returns the id of the sprint with the name v, or backlog if v is empty.
func (o *object) sprintID(ctx context.Context, v value.Value) (string, error) {
	id, err := o.directory(nounSprint).IDs(ctx, fieldSprint, v, false)
	return cmp.Or(id.AsText(), backlog), err
}

// sprintSteps returns the call that moves an issue to the sprint of e, if it has one. Unlike an edit, that call does not
// need the field on a screen.
func (o *object) sprintSteps(iss *issue, e *edit) []step {
	if e.sprint == "" {
		return nil
	}
	path := agilePath + "sprint/" + e.sprint + "/issue"
	if e.sprint == backlog {
		path = agilePath + "backlog/issue"
	}
	return []step{{fieldSprint, func(ctx context.Context) error {
		err := o.send(ctx, httpx.Post("move issue "+iss.ID, path, map[string]any{"issues": []string{iss.Key}}), nil)
		return o.directory(nounSprint).Refused(err, fieldSprint)
	}}}
}
