package simulators_test

import (
	"bytes"
	"errors"
	"mime/multipart"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/entente-sync/entente/connectors/sim/simkit"
	"github.com/entente-sync/entente/connectors/sim/simulators"
)

func TestPageAttachesAFile(t *testing.T) {
	for _, d := range simulators.All() {
		var body bytes.Buffer
		form := multipart.NewWriter(&body)
		file, err := form.CreateFormFile("file", "plan.txt")
		if err == nil {
			_, err = file.Write([]byte("first this"))
		}
		if err := errors.Join(err, form.WriteField("title", "Printer jams"), form.Close()); err != nil {
			t.Fatal(err)
		}
		s, w := simkit.New(d, simkit.Config{}), httptest.NewRecorder()
		r := httptest.NewRequest(http.MethodPost, "http://127.0.0.1"+simkit.PagePath, &body)
		r.Header.Set("Content-Type", form.FormDataContentType())
		s.ServeHTTP(w, r)
		s.Use(func(tracker simkit.Tracker) {
			keeper, ok := tracker.(simkit.FileKeeper)
			if w.Code >= http.StatusBadRequest || ok && len(keeper.Files(tracker.Tickets()[0].Key)) != 1 {
				t.Errorf("%s: the ticket has no file; the response is %d %s", d.Name, w.Code, w.Body)
			}
		})
	}
}
