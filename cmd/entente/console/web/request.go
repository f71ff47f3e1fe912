package web

import (
	"context"
	"net/http"
)

// Request is an HTTP request together with its form, which is that in the body, or in the query for GET.
type Request struct {
	*http.Request
	*Form
	// Ctx is the request's context.
	Ctx context.Context
	// Posted means that the method is POST, and Admin that the user may make changes.
	Posted, Admin bool
}

func newRequest(r *http.Request) *Request {
	return &Request{r, readForm(r), r.Context(), r.Method == http.MethodPost, isAdmin(r)}
}

func isAdmin(r *http.Request) bool {
	user, _ := UserFrom(r.Context())
	return user.Admin
}

// Query returns a parameter of the URL, also for a POST.
func (r *Request) Query(name string) string { return r.URL.Query().Get(name) }

// Submitted returns the form if it was posted, and otherwise an empty one.
func (r *Request) Submitted() *Form {
	if !r.Posted {
		return &Form{}
	}
	return r.Form
}

// Back returns the page in the parameter "back", or fallback unless that is a page of this site.
func (r *Request) Back(fallback string) string {
	if path := r.Query("back"); IsLocalPath(path) {
		return path
	}
	return fallback
}
