package agentcmd

import (
	"cmp"
	"fmt"
	"io"
	"strings"
	"time"

	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/cmd/entente/cli/render"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// dateTime formats a time in UTC.
func dateTime(t *timestamppb.Timestamp) string {
	if t == nil {
		return "unknown"
	}
	return t.AsTime().Format(time.DateTime)
}

func rfc3339(t *timestamppb.Timestamp) string { return t.AsTime().Format(time.RFC3339) }

// enumName returns the last word of an enum value in lower case: "done" for STATE_DONE.
func enumName(e protoreflect.Enum) string {
	name := fmt.Sprint(e)
	return strings.ToLower(name[strings.LastIndex(name, "_")+1:])
}

// prefixed returns prefix followed by text on one line, or "" if text is empty.
func prefixed(prefix, text string) string {
	if text == "" {
		return ""
	}
	return prefix + render.OneLine(text)
}

// cell formats a value for a table.
func cell(v *adminv1.FieldValue) string {
	if v == nil {
		return render.Clip(nil)
	}
	return render.Clip(new(admin.ValueText(v)))
}

// author returns "SITE/AGENT", followed by the user in parentheses if that is known.
func author(v *adminv1.FieldVersion, user string) string {
	name := v.GetSite() + "/" + v.GetAgent()
	if user != "" {
		name += " (" + render.OneLine(user) + ")"
	}
	return name
}

// localNames lists local records as "SYSTEM:NUMBER", which commands accept as a RECORD.
func localNames(records []*adminv1.LocalRecord) string {
	var names []string
	for _, r := range records {
		names = append(names, r.System+":"+cmp.Or(r.Number, r.Key))
	}
	return render.OrDash(render.OneLine(strings.Join(names, ",")))
}

// recordArg returns the name of a record for a suggested command.
func recordArg(id string, locals []*adminv1.LocalRecord) string {
	if len(locals) == 0 || render.OneLine(locals[0].Number) != locals[0].Number || render.OneLine(locals[0].Key) != locals[0].Key {
		return id
	}
	return localNames(locals[:1])
}

// writeWarnings prints the warnings about systems that may e-mail their users.
func writeWarnings(w io.Writer, warnings []*adminv1.NotificationWarning) {
	for _, n := range warnings {
		fmt.Fprintln(w, "warning:", render.OneLine(admin.NotificationText(n)))
	}
}
