package web

import (
	"bytes"
	"encoding/base64"
	"encoding/csv"
	"fmt"
	"mime"
	"net"
	"net/http"
	"net/url"
	"strings"
	"unicode"

	"github.com/entente-sync/entente/proto/platform/lists"
)

// maxFlashRunes keeps a message within the size limit of a cookie.
const maxFlashRunes = 600

// Response is the answer of a [Handler]: a [Page], a [Redirect], a [CSV] file or any other handler.
type Response = http.Handler

// Redirect sends the browser to a path of this site, where message, unless it is empty, is shown
// once as a success.
func Redirect(path, message string) Response { return RedirectWith(path, ToneOK, message) }

// RedirectError is like Redirect for an action that has failed and has no form to show again.
func RedirectError(path string, err error) Response {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		RedirectWith(path, ToneBad, errorText(r.Context(), err)).ServeHTTP(w, r)
	})
}

// RedirectWith is like Redirect for a message of any tone. It replaces a target outside this site
// with "/", so path may come from the request.
func RedirectWith(path string, tone Tone, message string) Response {
	if !IsLocalPath(path) {
		path = "/"
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if message != "" {
			value := fmt.Sprintf("%s %.*s", tone, maxFlashRunes, message)
			http.SetCookie(w, flashCookie(r, base64.RawURLEncoding.EncodeToString([]byte(value)), 60))
		}
		if r.Header.Get("HX-Request") != "" {
			w.Header().Set("HX-Redirect", path)
			return
		}
		w.Header().Set("Location", path)
		w.WriteHeader(http.StatusSeeOther)
	})
}

// IsLocalPath reports whether browsers resolve path to an address of the same site.
func IsLocalPath(path string) bool {
	return strings.HasPrefix(path, "/") && !strings.HasPrefix(path, "//") &&
		!strings.ContainsFunc(path, func(r rune) bool { return r == '\\' || unicode.IsControl(r) })
}

// flashCookie includes the port in its name, because all ports of a host share their cookies.
func flashCookie(r *http.Request, value string, maxAge int) *http.Cookie {
	_, port, _ := net.SplitHostPort(r.Host)
	return &http.Cookie{
		Name: "entente-flash" + port, Value: value, Path: "/", MaxAge: maxAge, HttpOnly: true, Secure: r.TLS != nil, SameSite: http.SameSiteLaxMode,
	}
}

// takeFlash returns and removes the message of the last redirect, or returns nil.
func takeFlash(w http.ResponseWriter, r *http.Request) *Banner {
	removal := flashCookie(r, "", -1)
	cookie, err := r.Cookie(removal.Name)
	if err != nil {
		return nil
	}
	http.SetCookie(w, removal)
	value, err := base64.RawURLEncoding.DecodeString(cookie.Value)
	tone, text, _ := strings.Cut(string(value), " ")
	if err != nil || !Tone(tone).isKnown() {
		return nil
	}
	return &Banner{Tone: Tone(tone), Text: text}
}

// URL returns path with a query of alternating keys and values. It omits empty values.
func URL(path string, pairs ...any) string { return withParameters(path, url.Values{}, pairs) }

func withParameters(path string, query url.Values, pairs []any) string {
	for i := 0; i+1 < len(pairs); i += 2 {
		key, value := fmt.Sprint(pairs[i]), fmt.Sprint(pairs[i+1])
		if query.Set(key, value); value == "" {
			query.Del(key)
		}
	}
	if len(query) == 0 {
		return path
	}
	return path + "?" + query.Encode()
}

// CSV returns a download of rows, the first of which is the header. A cell that a spreadsheet would
// evaluate gets a leading apostrophe (https://owasp.org/www-community/attacks/CSV_Injection).
func CSV(filename string, rows [][]string) Response {
	var content bytes.Buffer
	out := csv.NewWriter(&content)
	for _, row := range rows {
		_ = out.Write(lists.Map(row, inertCell)) // a buffer does not fail
	}
	out.Flush()
	return Download(filename, "text/csv; charset=utf-8", content.Bytes())
}

// Download returns a file for the browser to save.
func Download(filename, mediaType string, content []byte) Response {
	return http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", mediaType)
		w.Header().Set("Content-Disposition", mime.FormatMediaType("attachment", map[string]string{"filename": filename}))
		_, _ = w.Write(content) // it fails if the browser has disconnected
	})
}
