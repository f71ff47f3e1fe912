package setup

import (
	"strings"
	"testing"

	"github.com/entente-sync/entente/connectors/servicenow"
	"github.com/entente-sync/entente/connectors/sim/servicenowsim"
)

func TestPreviewWarnsIfInternalFilesCannotBeRecognized(t *testing.T) {
	f, d := newFixture(t), servicenowsim.Definition()
	f.config.Runtime.Specs[d.Connector] = servicenow.Spec()
	f.connect(d)
	f.create(d.Connector, d.Scope)
	warnings := f.preview().Warnings
	if len(warnings) != 2 || !strings.Contains(warnings[0], "cannot tell internal attachments") || !strings.Contains(warnings[1], "do not arrive") {
		t.Errorf("want a warning about attachments in each direction, got %q", warnings)
	}
}
