package records

import (
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/entente-sync/entente/cmd/entente/console/webtest"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

func TestUnappliedChanges(t *testing.T) {
	c, f := newClient(t)
	f.record, f.unapplied = sharedRecord(), []*adminv1.UnappliedChange{{
		Partner: "globex", Pact: "ops", Record: id, Number: "OPS-1", Field: "priority",
		Reason: adminv1.UnappliedReason_UNAPPLIED_REASON_WRITES_FAILING, Since: timestamppb.New(webtest.Now().Add(-5 * time.Minute)),
	}}
	c.Get("/records/view?record="+id).Want("globex has not applied", "system are failing")
}
