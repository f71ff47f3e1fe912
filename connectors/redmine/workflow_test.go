package redmine

import (
	"bytes"
	"slices"
	"strings"
	"testing"
)

func TestNextStatusesAreToldOnDemand(t *testing.T) {
	for _, ask := range []bool{false, true} {
		a := &answers{body: sample(t)}
		var want []string
		if ask {
			a.body, want = bytes.Replace(a.body, []byte(`"subject"`), []byte(`"allowed_statuses":[{"id":1,"name":"New"}],"subject"`), 1), []string{"New"}
		}
		c := offline(t, a)
		c.workflow = ask
		rec, err := c.Read(t.Context(), "12")
		if err != nil || !slices.Equal(rec.Workflows[fieldStatus]["In Progress"], want) || strings.Contains(strings.Join(a.asked, " "), "allowed_statuses") != ask {
			t.Errorf("ask %t: %v, %v after %v", ask, rec.Workflows, err, a.asked)
		}
	}
}
