package jira

import (
	"errors"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/schema"
	"github.com/entente-sync/entente/connectors/markup"
	"github.com/entente-sync/entente/crdt/value"
)

const (
	// fieldComment is the comment of a transition, in plain text. It is written only with a change of the status,
	// and reads as empty.
	fieldComment = "comment"
	// transitionMark is the correlation key of such a comment. Reads leave it out, so that it is not sent to the
	// partner whose change caused it.
	transitionMark = "transition"

	commentAdvice = `set its text in the rule for the status`
)

func transitionCommentField() field {
	f := newField(fieldComment, "Transition comment", connectors.FieldText, schema.Codec{
		Decode: func(any) (value.Value, error) { return value.Null(), nil },
	})
	f.MaxLength = maxTextLength
	return f
}

// transitionComment returns the operand that adds text as a comment, or nil for an empty text.
func (o *object) transitionComment(text string) (body map[string]any, err error) {
	if strings.TrimSpace(text) == "" {
		return body, nil
	}
	if text, err = markup.Read(markup.Plain, text); err == nil {
		text, err = markup.Write(markup.Format(o.format), text, "")
	}
	if err != nil {
		return nil, o.Invalid(fieldComment, err.Error())
	}
	if body, err = o.entryBody(connectors.Comments, connectors.EntryInput{Body: text}); err != nil {
		return nil, err
	}
	addCorrelation(body, transitionMark)
	return body, nil
}

// explainMissingComment adds advice to the refusal of a transition that has no comment. A workflow asks for one
// with a validator, which the API does not reveal, and whose message the administrator chooses.
func explainMissingComment(err error) error {
	e, ok := errors.AsType[*connectors.Error](err)
	if ok && e.Class == connectors.ClassInvalid && strings.Contains(strings.ToLower(e.Field+e.Message), fieldComment) {
		e.Field, e.Message = fieldStatus, e.Message+"; if the transition needs a comment, "+commentAdvice
	}
	return err
}
