package setup

import (
	"context"
	"fmt"
	"net/http"

	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

type progressKey struct{}

// withProgress lets the calls of next use reportStep. A step is withdrawn when its call returns.
func (s *Service) withProgress(path string, next http.Handler) (string, http.Handler) {
	return path, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var last *adminv1.GetSetupProgressResponse
		defer func() { s.progress.CompareAndSwap(last, nil) }()
		next.ServeHTTP(w, r.WithContext(context.WithValue(r.Context(), progressKey{}, func(step string) {
			last = &adminv1.GetSetupProgressResponse{Step: step}
			s.progress.Store(last)
		})))
	})
}

// reportStep sets the result of GetSetupProgress. It does nothing outside a call of the service.
func reportStep(ctx context.Context, format string, args ...any) {
	if report, ok := ctx.Value(progressKey{}).(func(string)); ok {
		report(fmt.Sprintf(format, args...))
	}
}

// GetSetupProgress implements SetupService.
func (s *Service) GetSetupProgress(context.Context, *adminv1.GetSetupProgressRequest) (*adminv1.GetSetupProgressResponse, error) {
	return &adminv1.GetSetupProgressResponse{Step: s.progress.Load().GetStep()}, nil
}
