package config_test

import (
	"fmt"
	"log/slog"
	"os"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/entente-sync/entente/hub/backup/backuptest"
	"github.com/entente-sync/entente/hub/config"
)

// S3 credentials are read from their files for every request, so they can be rotated without a
// restart. Formatting the schedule does not reveal them.
func TestBackupToS3RereadsCredentials(t *testing.T) {
	unpackExample(t, "hub-good")
	bucket := backuptest.NewBucket(t)
	text, err := os.ReadFile("hub.yaml")
	if err != nil {
		t.Fatal(err)
	}
	section := fmt.Sprintf(`backup:
  every: 24h
  keep: {count: 7, age: 720h}
  to: s3://%s/hub/one/
  recipients: [age1nzrsf4tpqk5fau909sm2tdql465n5e3ekd0388g9w9zq7f5f94dsvuultl]
  s3: {region: eu-1, endpoint: "%s", path_style: true, access_key: {file: access}, secret_key: {file: secret}}
`, bucket.Name, bucket.Config().Endpoint)
	writeFile := func(name, content string) {
		t.Helper()
		if err := os.WriteFile(name, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	writeFile("hub.yaml", string(text)+section)
	writeFile("access", "AKOLD\n")
	h, err := config.LoadHub("hub.yaml", slog.New(slog.DiscardHandler), prometheus.NewRegistry())
	if err != nil {
		t.Fatal(err)
	}
	schedule := h.Config.Backup
	if schedule == nil || schedule.Interval.Hours() != 24 || schedule.Retention.Count != 7 || schedule.Retention.Age.Hours() != 720 || len(schedule.Recipients) != 1 {
		t.Fatalf("schedule = %+v", schedule)
	}
	if formatted := fmt.Sprintf("%+v %#v %v", schedule, schedule, schedule.Destination); strings.Contains(formatted, testSecret) || !strings.Contains(formatted, "s3://backups/hub/one/") {
		t.Errorf("the formatted schedule reveals the secret or lacks the destination: %s", formatted)
	}
	if err := schedule.Destination.Put(t.Context(), "a.backup", strings.NewReader("a")); err == nil {
		t.Error("Put succeeded with a wrong access key")
	}
	writeFile("access", backuptest.AccessKey+"\n")
	if err := schedule.Destination.Put(t.Context(), "a.backup", strings.NewReader("a")); err != nil {
		t.Error(err)
	}
	if _, stored := bucket.Object("hub/one/a.backup"); !stored {
		t.Error("the bucket has no object hub/one/a.backup")
	}
	keys, plain, err := config.HubRecipients("hub.yaml")
	if err != nil || plain || !strings.HasPrefix(string(keys), "age1nzr") {
		t.Errorf("HubRecipients = %q, %v, %v", keys, plain, err)
	}
}
