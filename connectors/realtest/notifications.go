package realtest

import (
	"bytes"
	"context"
	"net/http"
	"os"
	"strconv"
	"strings"
)

// Watch makes the account an AdminCc of the queue, who gets mail about every ticket.
func (s *RTServer) Watch(ctx context.Context, account Account) error {
	return s.Call(ctx, s.Admin, http.MethodPut, "/queue/"+s.Queue, object{"AdminCc": []string{account.Login}}, nil)
}

// MailsSent returns the number of e-mails that RT has sent about a ticket.
func (s *RTServer) MailsSent(ctx context.Context, ticket string) (int, error) {
	history, err := s.History(ctx, s.Admin, ticket, "Type")
	n := 0
	for _, tx := range history {
		if kind, _ := tx["Type"].(string); strings.HasSuffix(kind, "EmailRecord") {
			n++
		}
	}
	return n, err
}

// Watch subscribes the account to mail about every issue of its projects.
func (s *RedmineServer) Watch(ctx context.Context, account Account) error {
	var me struct{ User struct{ ID int } }
	if err := s.get(ctx, account, "/users/current.json", nil, &me); err != nil {
		return err
	}
	user := object{"user": object{"mail_notification": "all"}}
	return s.Call(ctx, s.Admin, http.MethodPut, "/users/"+strconv.Itoa(me.User.ID)+".json", user, nil)
}

// MailsSent returns the number of e-mails that Redmine has queued since it started.
func (s *RedmineServer) MailsSent() (int, error) {
	log, err := os.ReadFile(s.path("log/production.log"))
	n := 0
	for line := range bytes.Lines(log) {
		if bytes.Contains(line, []byte("Enqueued ")) && bytes.Contains(line, []byte(`"Mailer", "issue_`)) {
			n++
		}
	}
	return n, err
}
