package jira

import (
	"context"
	"net/url"
	"regexp"
	"strings"

	"github.com/entente-sync/entente/connectors"
)

var issueKeyPattern = regexp.MustCompile(`^[A-Z][A-Z0-9_]*-[0-9]+$`)

// Resolve implements connectors.Resolver. Jira also finds an issue by the key that it had
// before a move.
func (o *object) Resolve(ctx context.Context, number string) (connectors.Key, error) {
	const op = "look up issue key"
	number = strings.ToUpper(number)
	if !issueKeyPattern.MatchString(number) {
		return "", o.NotFound(op, "not an issue key")
	}
	var found struct {
		ID string `json:"id"`
	}
	if err := o.get(ctx, op, "issue/"+number, url.Values{"fields": {"project"}}, &found); err != nil {
		return "", err
	}
	return connectors.Key(found.ID), nil
}
