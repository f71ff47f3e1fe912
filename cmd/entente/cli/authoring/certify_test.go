package authoring

import (
	"testing"
)

func TestIsCertifyScope(t *testing.T) {
	for name, want := range map[string]bool{
		"ENTCERT": true, "entcert": true, "acme/Entente-Certify": true, "public.entente_certify_2": true, "Entente Certify": true,
		"": false, "OPS": false, "entente": false, "CLIENTCERT": false, "ENTCERTS": false,
	} {
		if got := isCertifyScope(name); got != want {
			t.Errorf("isCertifyScope(%q) = %t, want %t", name, got, want)
		}
	}
}
