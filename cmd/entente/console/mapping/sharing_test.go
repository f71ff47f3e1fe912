package mapping

import (
	"fmt"
	"strings"
	"testing"

	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
	"github.com/entente-sync/entente/proto/platform/goldentest"
	"github.com/entente-sync/entente/proto/platform/lists"
)

func TestSharingNamesThePartOfEachTemplate(t *testing.T) {
	var out strings.Builder
	for _, template := range lists.SortedKeys(templateTexts) {
		fmt.Fprintf(&out, "%s: %s\n", template, Sharing(&adminv1.EditDraftResponse{Mapping: &adminv1.Mapping{Template: template}}))
	}
	goldentest.Check(t, "testdata/sharing.txt", out.String())
}
