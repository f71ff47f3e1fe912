package servicedeskplus

import (
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/entente-sync/entente/connectors"
	sim "github.com/entente-sync/entente/connectors/sim/servicedeskplussim"
	"github.com/entente-sync/entente/crdt/value"
)

func TestPastedImagesAreFiles(t *testing.T) {
	for _, c := range []struct {
		site        *site
		image, want string
	}{
		{newSite(t, sim.Cloud(), -1), "/app/itdesk/servlet/SDODAuthServlet?path=%d&amp;ACTION=FILE", "_uploads/%d"},
		{newSite(t, sim.OnPremises(), -1), "/api/v3/requests/images/%d", "images/%d"},
	} {
		env, image := c.site.env, func(id int) string { return `<img src="` + fmt.Sprintf(c.image, id) + `">` }
		env.Transport = handlerTransport{http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if at := strings.Index(r.URL.Path, strings.TrimSuffix(c.want, "%d")); at >= 0 && r.Header.Get("Authorization")+r.Header.Get("Authtoken") != "" {
				fmt.Fprint(w, r.URL.Path[at:])
			} else {
				c.site.ServeHTTP(w, r)
			}
		})}
		o, key := openObject(t, env, requests, Scope{}), connectors.Key("")
		c.site.use(func(d *sim.Desk) {
			var err error
			if key, err = d.Create(map[string]string{"title": "Printer"}); err == nil {
				err = d.Paste(key, image(1), image(2))
			}
			if err != nil {
				t.Fatal(err)
			}
		})
		// A partner edits the description, and names an image of another request.
		edited := mustRead(t, o, key).Fields["description"].AsText() + o.linkImages(image(3))
		mustWrite(t, o, update(key, values{"description": value.Text(edited)}))

		var got []string
		rec := mustRead(t, o, key)
		for _, f := range rec.Attachments() {
			body, err := o.Download(t.Context(), key, f.Key)
			if err != nil {
				t.Fatal(err)
			}
			content, _ := io.ReadAll(body)
			got = append(got, fmt.Sprint(string(content), " ", f.Internal))
		}
		if want := []string{fmt.Sprintf(c.want+" false", 1), fmt.Sprintf(c.want+" true", 2)}; !slices.Equal(got, want) || rec.Fields["description"].AsText() != edited {
			t.Errorf("the files are %q, want %q; the description is %s", got, want, rec.Fields["description"])
		}
	}
}
