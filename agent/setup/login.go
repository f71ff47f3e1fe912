package setup

import (
	"context"
	"maps"
	"net/url"
	"time"

	"github.com/entente-sync/entente/agent/config"
	"github.com/entente-sync/entente/connectors/kit/auth"
	"github.com/entente-sync/entente/proto/adminrpc"
	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// loginTimeout limits how long a login waits for the user.
const loginTimeout = 15 * time.Minute

type pendingLogin struct {
	*auth.PendingLogin
	connection, caller string
	expires            time.Time
}

// BeginConnectionLogin implements SetupService. It replaces an unfinished login of the connection.
func (s *Service) BeginConnectionLogin(ctx context.Context, req *adminv1.BeginConnectionLoginRequest) (*adminv1.BeginConnectionLoginResponse, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	c, _, err := s.openConnection(req.Name)
	if err != nil {
		return nil, err
	}
	defer c.Close()
	redirect, err := url.Parse(req.RedirectUrl)
	if err != nil {
		return nil, adminrpc.Invalidf("the redirect URL is malformed")
	}
	files, err := s.read()
	if err != nil {
		return nil, err
	}
	if c.Env.Auth.OAuth.Scopes, err = files.LoginScopes(c.Spec, c.Env, nil); err != nil {
		return nil, err
	}
	login, err := auth.BeginLogin(c.Env, redirect)
	if err != nil {
		return nil, adminrpc.Refusedf(codeLogin, "%v", err)
	}
	s.cancelLogin(req.Name)
	s.logins[login.State] = pendingLogin{login, req.Name, adminrpc.CallerFrom(ctx).String(), s.config.Now().Add(loginTimeout)}
	s.config.Audit.RecordCaller(ctx, "system login begun", "", "connection", req.Name)
	return &adminv1.BeginConnectionLoginResponse{Url: login.URL()}, nil
}

// FinishConnectionLogin implements SetupService.
func (s *Service) FinishConnectionLogin(ctx context.Context, req *adminv1.FinishConnectionLoginRequest) (*adminv1.FinishConnectionLoginResponse, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	query, _ := url.ParseQuery(req.Query) // a malformed query has no known state
	login, ok := s.logins[query.Get("state")]
	if !ok || login.caller != adminrpc.CallerFrom(ctx).String() || s.config.Now().After(login.expires) {
		return nil, adminrpc.Refusedf(codeLogin, "this sign-in has expired, or was begun by another user").WithHint("sign in again")
	}
	delete(s.logins, login.State)
	if err := login.Finish(ctx, query); err != nil {
		return nil, adminrpc.Refusedf(codeLogin, "the sign-in to %s failed: %v", login.connection, err).
			WithHint("check the client ID and secret, and sign in again")
	}
	s.config.Audit.RecordCaller(ctx, "system logged in", "", "connection", login.connection)
	return &adminv1.FinishConnectionLoginResponse{Name: login.connection}, nil
}

func (s *Service) cancelLogin(connection string) {
	maps.DeleteFunc(s.logins, func(_ string, l pendingLogin) bool { return l.connection == connection })
}

// logOut deletes the stored and the unfinished login of a connection. s.mu must be held.
func (s *Service) logOut(files *config.AgentFiles, connection string) error {
	s.cancelLogin(connection)
	if err := auth.Logout(stateOf(files, connection)); err != nil {
		return writeError(err)
	}
	return nil
}
