package jira

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// A move runs in the background, and usually takes a few seconds. These limit the wait for it.
const (
	movePollInterval = 500 * time.Millisecond
	maxMovePolls     = 30
)

// move gives an issue a type or parent that an edit cannot. Only Cloud has an API for it. The issue keeps its key.
// https://developer.atlassian.com/cloud/jira/platform/rest/v3/api-group-issue-bulk-operations/
func (o *object) move(ctx context.Context, r *relocation) error {
	what := "give a subtask another parent"
	if r.from.issueType != r.to.issueType {
		what = fmt.Sprintf("change the type from %s to %s", r.from.issueType.Name, r.to.issueType.Name)
		if r.blamed == fieldParent {
			what += ", as this change of parent requires"
		}
	}
	if !o.cloud {
		return o.Unsupported(r.blamed, "Jira Data Center lets only a person "+what+"; move or convert the issue in Jira")
	}
	types, err := o.statuses.Get(ctx, o.loadStatuses)
	if err != nil {
		return connectors.NotWritten(err)
	}
	workflow := lists.Find(types, func(t issueTypeStatuses) bool { return t.ID == r.to.issueType.ID }).Statuses
	if !slices.ContainsFunc(workflow, func(s status) bool { return s.ID == r.issue.Fields.Status.ID }) { // Jira would reset the status
		return o.Unsupported(r.blamed, "Jira cannot "+what+", because the workflow of the new type lacks the issue's status; move the issue in Jira")
	}
	target := strings.TrimSuffix(o.project+","+r.to.issueType.ID+","+r.to.parent.ID, ",")
	body := map[string]any{"targetToSourcesMapping": map[string]any{target: map[string]any{
		"issueIdsOrKeys":              []string{r.issue.ID},
		"inferClassificationDefaults": true, "inferFieldDefaults": true, "inferStatusDefaults": true, "inferSubtaskTypeDefault": true,
	}}}
	op := "move issue " + r.issue.ID
	var submitted struct{ TaskID string }
	if err := o.send(ctx, httpx.Post(op, "bulk/issues/move", body), &submitted); err != nil {
		return httpx.Amend(err, func(e *connectors.Error) {
			switch {
			case httpx.IsDenied(e):
				e.Field, e.Message = r.blamed, "Entente's account needs the permissions Move issues and Make bulk changes in Jira to "+what
			case httpx.IsInvalid(e):
				e.Field, e.Message = r.blamed, "Jira refused to "+what+": "+e.Message
			}
		})
	}
	if !isID(submitted.TaskID) {
		return o.Unconfirmed(op, "the response has no task")
	}
	reasons, err := o.awaitMove(ctx, op, submitted.TaskID)
	if err != nil {
		return httpx.Ambiguous(err)
	}
	if len(reasons) > 0 {
		return o.Invalid(r.blamed, "Jira refused to "+what+": "+strings.Join(reasons, "; "))
	}
	return nil
}

// awaitMove waits until the task of a move has ended, and returns the reasons if it reports a failure.
func (o *object) awaitMove(ctx context.Context, op, task string) (reasons []string, err error) {
	for range maxMovePolls {
		var progress struct {
			Status                 string
			FailedAccessibleIssues map[string][]string
		}
		if err := o.get(ctx, op, "bulk/queue/"+task, nil, &progress); err != nil {
			return nil, err
		}
		if progress.Status != "ENQUEUED" && progress.Status != "RUNNING" {
			for _, ofIssue := range progress.FailedAccessibleIssues {
				reasons = append(reasons, ofIssue...)
			}
			return reasons, nil
		}
		if err := connectors.Sleep(ctx, movePollInterval); err != nil {
			return nil, err
		}
	}
	return nil, o.Unconfirmed(op, "Jira has not finished the move yet")
}
