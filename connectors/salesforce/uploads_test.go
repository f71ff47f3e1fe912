package salesforce

import (
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/sim/salesforcesim"
)

func downloadAll(t *testing.T, o *object, key connectors.Key) (contents []string) {
	t.Helper()
	for _, f := range read(t, o, key).Attachments() {
		body, err := o.Download(t.Context(), key, f.Key)
		if err != nil {
			t.Fatal(err)
		}
		content, _ := io.ReadAll(body)
		contents = append(contents, fmt.Sprint(string(content), " ", f.Internal))
	}
	slices.Sort(contents)
	return contents
}

func TestImagesOfPostsAreFiles(t *testing.T) {
	org := newTestOrg(t, -1)
	key := org.insert("Case", fields{"Subject": "Printer"})
	for _, visibility := range []string{allUsers, "InternalUsers"} {
		var id string
		org.do(func(o *salesforcesim.Org) (err error) {
			id, err = o.UploadImage([]byte(visibility))
			return err
		})
		org.insert("FeedItem", fields{"ParentId": string(key), "Body": `<p><img src="sfdc://` + id + `"></img></p>`, "IsRichText": true, "Visibility": visibility})
	}
	if got := downloadAll(t, org.open(Scope{Comments: "feed"}), key); !slices.Equal(got, []string{"AllUsers false", "InternalUsers true"}) {
		t.Errorf("the files are %q", got)
	}
}

func TestImagesOfRichTextFieldsAreFiles(t *testing.T) {
	org := newTestOrg(t, -1)
	key := org.insert("Shipment__c", fields{
		"Name": "Printer", "Notes__c": `<img src="https://acme.file.force.com/servlet/rtaImage?eid=a00&amp;feoid=00N&amp;refid=0EM5e000000B9LQ"></img>`,
	})
	env := org.env
	env.Transport = handlerTransport{http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if _, image, ok := strings.Cut(r.URL.Path, string(key)+"/richTextImageFields/"); ok {
			fmt.Fprint(w, image)
		} else {
			org.env.Transport.(handlerTransport).ServeHTTP(w, r)
		}
	})}
	if got := downloadAll(t, openObject(t, env, Scope{SObject: "Shipment__c"}), key); !slices.Equal(got, []string{"Notes__c/0EM5e000000B9LQ false"}) {
		t.Errorf("the files are %q", got)
	}
}
