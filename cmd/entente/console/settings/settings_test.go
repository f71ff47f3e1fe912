package settings

import (
	"context"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/cmd/entente/console/webtest"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

type fakeSettings struct {
	adminv1.SettingsServiceClient
	hub *adminv1.OwnHub
}

func (f fakeSettings) GetSettings(context.Context, *adminv1.GetSettingsRequest) (*adminv1.GetSettingsResponse, error) {
	return &adminv1.GetSettingsResponse{Sections: []*adminv1.SettingsSection{{Name: "backups", Title: "Backups"}}, Hub: f.hub}, nil
}

func TestBackupsShowTheirFolderAndTheLastOne(t *testing.T) {
	c, hub := webtest.New(t), &adminv1.OwnHub{BackupDestination: "/srv/entente/backups"}
	Register(c.Site, &admin.API{SettingsServiceClient: fakeSettings{hub: hub}})
	c.Get("/settings/backups").Want("/srv/entente/backups", "None yet")
	hub.LastBackup = timestamppb.New(webtest.Now().Add(-9 * time.Minute))
	c.Get("/settings/backups").Want("9 min ago")
}
