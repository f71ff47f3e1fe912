package simkit

import (
	"errors"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strconv"
	"strings"
	"testing"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/value"
)

func TestFieldTextRoundTrips(t *testing.T) {
	for name, text := range map[string]string{
		"price": "12.5 USD", "available": "-3", "tags": "new, sale", "title": "12.5 USD", "note": "", "placed_at": "2026-03-01T14:05:00Z",
		"address": "city=Boston, postal_code=02134", "lines": "price=1.25 EUR, quantity=2, sku=7; quantity=1, sku=CAP",
	} {
		if v, err := ParseField(name, text); err != nil || FormatField(name, v) != text {
			t.Errorf("%s: %q became %v, %v", name, text, v, err)
		}
	}
	for name, text := range map[string]string{"price": "12.5", "available": "1.5", "address": "Boston", "lines": "quantity=x"} {
		if v, err := ParseField(name, text); err == nil {
			t.Errorf("%s: %q became %v", name, text, v)
		}
	}
}

type variantEditor struct{ rows []Row }

func (*variantEditor) Types() []RecordType {
	return []RecordType{{Pact: "catalog", Record: "variant", Fields: []string{"sku", "price"}}}
}
func (e *variantEditor) Rows(_, _ string) []Row { return e.rows }

func (e *variantEditor) CreateRow(_, _ string, fields map[string]value.Value) (connectors.Key, error) {
	e.rows = append(e.rows, Row{connectors.Key(strconv.Itoa(len(e.rows))), fields})
	return e.rows[len(e.rows)-1].Key, nil
}

func (e *variantEditor) EditRow(_, _ string, key connectors.Key, fields map[string]value.Value) error {
	if key != "0" {
		return errors.New("no such record")
	}
	maps.Copy(e.rows[0].Fields, fields)
	return nil
}

func TestEditorPage(t *testing.T) {
	s := New(Definition{Name: "shop", New: func(s *Server) Tracker {
		s.SetEditor(&variantEditor{})
		return nil
	}}, Config{})
	defer s.Close()
	for _, c := range []struct {
		path   string
		form   url.Values
		status int
		want   string
	}{
		{PagePath, nil, http.StatusFound, RecordsPath},
		{RecordsPath, url.Values{"sku": {"<b>"}, "price": {"1.50 USD"}}, http.StatusSeeOther, ""},
		{RecordsPath, url.Values{"key": {"0"}, "sku": {"stale"}, "was.sku": {"stale"}, "price": {"2 USD"}}, http.StatusSeeOther, ""},
		{RecordsPath, url.Values{"key": {"0"}, "price": {"2"}}, http.StatusBadRequest, "12.50 USD"},
		{RecordsPath + "?key=0", nil, http.StatusOK, `name="sku" value="&lt;b&gt;"`},
		{RecordsPath + ".json?type=catalog.variant", nil, http.StatusOK, `"price":"2 USD"`},
		{RecordsPath + "?type=order.order", nil, http.StatusNotFound, "catalog.variant"},
	} {
		r := httptest.NewRequest(http.MethodGet, c.path, nil)
		if c.form != nil {
			r = httptest.NewRequest(http.MethodPost, c.path, strings.NewReader(c.form.Encode()))
			r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
		}
		w := httptest.NewRecorder()
		s.ServeHTTP(w, r)
		if w.Code != c.status || !strings.Contains(w.Body.String(), c.want) {
			t.Errorf("%s %v: %d %s", c.path, c.form, w.Code, w.Body)
		}
	}
}
