package runtime

import (
	"math/big"
	"reflect"
	"time"
)

// exactIntegerMax is the greatest integer of a value of the type any that is a number; a greater one is a bigint.
const exactIntegerMax = 1 << 53

// readAny returns nil, a bool, float64, *big.Int, string, []byte, time.Time, []any or map[string]any.
// A map with a key that is no string is a []MapEntry[any, any].
func readAny(r *reader) any {
	next := r.peek()
	switch next.row {
	case rowNil:
		r.next()
		return nil
	case rowFalse, rowTrue:
		return readBool(r)
	case rowNumber, rowBigint:
		if number, ok := next.number(); ok && (next.isFloat || isInteger(number, -exactIntegerMax, exactIntegerMax)) {
			return readFloat64(r)
		}
		return readBigInt(r)
	case rowString:
		return readString(r)
	case rowBytes:
		return readBytes(r)
	case rowDate:
		return readTime(r)
	case rowList:
		return readList(readAny)(r)
	case rowMap:
		return objectOrEntries(readEntries(readAnyKey, readAny)(r))
	}
	r.mismatch("a value", next)
	return nil
}

func readAnyKey(r *reader) any {
	key := readAny(r)
	r.refuseForbiddenKey(key)
	return key
}

func objectOrEntries(entries []MapEntry[any, any]) any {
	object := make(map[string]any, len(entries))
	for _, entry := range entries {
		name, ok := entry.Key.(string)
		if !ok {
			return entries
		}
		object[name] = entry.Value
	}
	return object
}

// writeAny takes what readAny returns, the types of this package, and all numbers, strings, slices, maps and pointers.
func writeAny(w *writer, value any) {
	switch value := value.(type) {
	case nil:
		writeNil(w, struct{}{})
	case *big.Int:
		if value != nil && value.IsUint64() {
			writeUint64(w, value.Uint64())
		} else {
			writeNilable(writeBigInt)(w, value)
		}
	case time.Time:
		writeTime(w, value)
	case []MapEntry[any, any]:
		writeEntries(writeAnyKey, writeAny)(w, value)
	default:
		writeReflected(w, reflect.ValueOf(value))
	}
}

func writeAnyKey(w *writer, key any) {
	if name := reflect.ValueOf(key); name.Kind() == reflect.String {
		w.refuseForbiddenKey(name.String())
	}
	writeAny(w, key)
}

func writeReflected(w *writer, value reflect.Value) {
	kind := value.Kind()
	if own, ok := value.Interface().(encodable); ok && kind != reflect.Pointer {
		own.encode(w)
		return
	}
	switch {
	case kind == reflect.Bool:
		writeBool(w, value.Bool())
	case kind == reflect.String:
		writeString(w, value.String())
	case value.CanFloat():
		writeFloat64(w, value.Float())
	case value.CanInt() && value.Int() >= -exactIntegerMax && value.Int() <= exactIntegerMax:
		writeFloat64(w, float64(value.Int()))
	case value.CanInt():
		writeInt64(w, value.Int())
	case value.CanUint() && value.Uint() <= exactIntegerMax:
		writeFloat64(w, float64(value.Uint()))
	case value.CanUint():
		writeUint64(w, value.Uint())
	case kind == reflect.Slice && value.Type().Elem().Kind() == reflect.Uint8:
		writeBytes(w, value.Bytes())
	case kind == reflect.Slice || kind == reflect.Array:
		list := w.beginElements()
		for index := range value.Len() {
			writeElement(&list, value.Index(index).Interface(), writeAny)
		}
		list.endList()
	case kind == reflect.Map:
		entries := w.begin()
		for entry := value.MapRange(); entry.Next(); {
			writeEntry(&entries, entry.Key().Interface(), entry.Value().Interface(), writeAnyKey, writeAny)
		}
		entries.endMap()
	case kind == reflect.Pointer && value.IsNil():
		writeNil(w, struct{}{})
	case kind == reflect.Pointer && value.Elem().Kind() != reflect.Pointer && value.Elem().Kind() != reflect.Interface:
		writeAny(w, value.Elem().Interface())
	default:
		w.refuse("expected a value that can be sent, such as a map[string]any, found %v", value.Type())
	}
}
