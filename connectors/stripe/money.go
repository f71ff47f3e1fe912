package stripe

import (
	"errors"
	"math/big"
	"strings"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/kit/sale"
	"github.com/entente-sync/entente/crdt/value"
)

// maxFractionDigits limits the decimal places of unit_amount_decimal.
const maxFractionDigits = 12

// minorUnits returns how many of Stripe's units make one of a currency, whose code is in upper
// case. It differs from ISO 4217 for ISK and MGA. https://docs.stripe.com/currencies#minor-units
func minorUnits(currency string) (*big.Rat, error) {
	switch currency {
	case "BIF", "CLP", "DJF", "GNF", "JPY", "KMF", "KRW", "MGA", "PYG", "RWF", "VND", "VUV", "XAF", "XOF", "XPF":
		return big.NewRat(1, 1), nil
	case "BHD", "JOD", "KWD", "OMR", "TND":
		return big.NewRat(1000, 1), nil
	case "UGX": // a wrong guess would be off by a factor of 100
		return nil, errors.New("an amount in UGX, for which Stripe documents both zero and two decimal places")
	}
	return big.NewRat(100, 1), nil
}

// fromMinorUnits returns an amount of the API as money. The error is a noun phrase.
func fromMinorUnits(amount, currency string) (value.Value, error) {
	currency = strings.ToUpper(currency)
	units, err := minorUnits(currency)
	if err != nil {
		return value.Null(), err
	}
	if decimal, ok := value.ParseDecimal(amount); ok {
		n := sale.Number(decimal)
		digits, _ := n.Quo(n, units).FloatPrec()
		if money, ok := connectors.Money(n.FloatString(digits), currency); ok {
			return money, nil
		}
	}
	return value.Null(), errors.New("a malformed amount or currency")
}

// toMinorUnits reverses fromMinorUnits. It never rounds.
func toMinorUnits(money value.Value) (amount, currency string, err error) {
	_, currency, ok := connectors.SplitMoney(money)
	if !ok {
		return "", "", errors.New("a value that is not money")
	}
	units, err := minorUnits(currency)
	if err != nil {
		return "", "", err
	}
	n := sale.Number(money)
	digits, _ := n.Mul(n, units).FloatPrec()
	if n.Sign() < 0 || digits > maxFractionDigits {
		return "", "", errors.New("an amount that is negative or has too many decimal places")
	}
	return n.FloatString(digits), strings.ToLower(currency), nil
}

// moneyOrReason returns money, or else a value for which the agent holds the field and shows the
// reason.
func moneyOrReason(money value.Value, err error) value.Value {
	if err != nil {
		return value.Map(map[string]value.Value{"unsupported": value.Text(err.Error())})
	}
	return money
}
