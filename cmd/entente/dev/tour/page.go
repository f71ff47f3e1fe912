package tour

import "net/http"

func (s *server) handlePage(mux *http.ServeMux) {
	mux.Handle("GET /{$}", http.RedirectHandler("/info.json", http.StatusFound))
}

func (s *server) render(w http.ResponseWriter, _ *http.Request, err error) {
	http.Error(w, err.Error(), http.StatusUnprocessableEntity)
}
