package github

import (
	"context"
	"html"
	"io"
	"net/url"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/httpx"
	"github.com/entente-sync/entente/connectors/kit/inline"
)

// An image or a file that a user drops into a text is an upload at the web host, which no API lists.
// https://docs.github.com/get-started/writing-on-github/working-with-advanced-formatting/attaching-files

// signedImages is the host from which github.com serves the images of private repositories.
const signedImages = "https://private-user-images.githubusercontent.com"

// webOrigin returns the origin of the web pages that belong to an API's URL.
func webOrigin(api string) string {
	u, err := url.Parse(api)
	if err != nil {
		return ""
	}
	if strings.HasSuffix(u.Path, "/api/v3") {
		return u.Scheme + "://" + u.Host
	}
	return u.Scheme + "://" + strings.TrimPrefix(u.Host, "api.")
}

// uploadPattern describes the uploads at a web origin. An upload's ID is its path.
func uploadPattern(web string) inline.Pattern {
	const guid = `[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}`
	return inline.Pattern{
		Address: regexp.MustCompile(regexp.QuoteMeta(web) +
			`(/user-attachments/assets/` + guid + `|/user-attachments/files/\d+/[\w%+-](?:[\w%+.-]*[\w%+-])?|/[\w-]+/[\w-][\w.-]*/assets/\d+/` + guid + `)`),
		Name: func(address string) string {
			if u, err := url.Parse(address); err == nil && isDroppedFile(u.Path) {
				return path.Base(u.Path)
			}
			return ""
		},
		Links: true,
	}
}

func isDroppedFile(id string) bool { return strings.HasPrefix(id, "/user-attachments/files/") }

// uploads returns the uploads in the texts of an issue. A link to an asset is a video of unknown type, and
// stays a link.
func (o *object) uploads(is issue, comments []connectors.Entry, self string) []inline.Upload {
	body := bodyText(is)
	if author := is.User.actor(self); !author.Self { // otherwise an unknown user has edited the agent's text
		body.Author = author
	}
	texts, onlyImages := append([]connectors.Entry{body}, comments...), o.pasted
	onlyImages.Links = false
	isFile := func(u inline.Upload) bool { return isDroppedFile(u.ID) }
	files := slices.DeleteFunc(o.pasted.Find(texts), func(u inline.Upload) bool { return !isFile(u) })
	return append(slices.DeleteFunc(onlyImages.Find(texts), isFile), files...)
}

func bodyText(is issue) connectors.Entry {
	return connectors.Entry{At: is.CreatedAt, Body: is.Body, Format: connectors.FormatMarkdown}
}

// shieldBody returns the body to write in place of that of an issue.
func (o *object) shieldBody(ctx context.Context, number int, body string) (string, error) {
	var current issue
	if o.pasted.Address.MatchString(body) {
		var err error
		if current, err = o.getIssue(ctx, number); err != nil {
			return "", connectors.NotWritten(err)
		}
	}
	return o.pasted.Shield(body, bodyText(current)), nil
}

// downloadUpload is Download for an upload. GitHub Apps and fine-grained tokens get an image only by the signed
// URL in the HTML of its text. Other files need a classic token, or a public repository.
func (o *object) downloadUpload(ctx context.Context, op string, number int, key string) (io.ReadCloser, error) {
	is, err := o.getIssue(ctx, number)
	if err != nil {
		return nil, err
	}
	self, err := o.self(ctx)
	if err != nil {
		return nil, err
	}
	list, err := fetchAll(ctx, o.connection, op, o.path("issues", number, "comments"), commentID)
	if err != nil {
		return nil, err
	}
	var rec connectors.Record
	o.setEntries(&rec, list, self)
	return o.uploaded.Open(o.uploads(is, rec.Comments(), self), key, o.env.Now(), func(u inline.Upload) (io.ReadCloser, error) {
		signed, err := o.signedURL(ctx, op, number, u)
		if err != nil {
			return nil, err
		}
		r := httpx.GetAs(op, webOrigin(o.env.URL)+u.ID, "*/*")
		if signed != nil {
			r.Path, r.Query, r.NoAuth = signed.Scheme+"://"+signed.Host+signed.EscapedPath(), signed.Query(), true
		}
		return o.Open(ctx, r)
	})
}

var imageSource = regexp.MustCompile(`<img [^>]*?\bsrc="([^"]+)"`)

// signedURL returns the address at which an image can be downloaded for five minutes, or nil.
func (o *object) signedURL(ctx context.Context, op string, number int, u inline.Upload) (*url.URL, error) {
	if isDroppedFile(u.ID) {
		return nil, nil
	}
	r := httpx.GetAs(op, o.path("issues", number), "application/vnd.github.full+json")
	if u.Comment != "" {
		r.Path = o.path("issues", "comments", u.Comment)
	}
	var text struct {
		HTML string `json:"body_html"`
	}
	if _, err := o.JSON(ctx, r, &text); err != nil {
		return nil, err
	}
	for _, m := range imageSource.FindAllStringSubmatch(text.HTML, -1) {
		signed, err := url.Parse(html.UnescapeString(m[1]))
		if err == nil && strings.Contains(signed.Path, path.Base(u.ID)) && signed.Query().Has("jwt") &&
			slices.Contains(downloadOrigins(o.env.URL), signed.Scheme+"://"+signed.Host) {
			return signed, nil
		}
	}
	return nil, nil
}

// downloadOrigins returns the hosts that serve the uploads of the server with an API's URL.
func downloadOrigins(api string) []string {
	web := webOrigin(api)
	if web == "https://github.com" {
		return []string{web, signedImages}
	}
	return []string{web}
}
