package servicedeskplus

import (
	"context"
	"regexp"
	"strings"

	"github.com/entente-sync/entente/connectors"
)

// displayIDSyntax matches an optional prefix, as in "PB-12", and captures the digits.
var displayIDSyntax = regexp.MustCompile(`^\D*(\d{1,18})$`)

// Resolve implements connectors.Resolver. Only Cloud has numbers that differ from the ids.
func (o *object) Resolve(ctx context.Context, typed string) (connectors.Key, error) {
	notFound := o.NotFound("look up by number", "no record has this number")
	digits := displayIDSyntax.FindStringSubmatch(typed)
	if !o.cloud || digits == nil {
		return "", notFound
	}
	match := criterion{Field: "display_id", Condition: "is", Value: digits[1]}
	page, err := o.list(ctx, listInfo{RowCount: pageSize, Fields: []string{"id", "display_id"}, Criteria: []criterion{match}})
	if err != nil {
		return "", err
	}
	for _, row := range page.rows {
		if strings.EqualFold(number(row), strings.TrimPrefix(typed, "#")) {
			return keyOf(row), nil
		}
	}
	return "", notFound
}
