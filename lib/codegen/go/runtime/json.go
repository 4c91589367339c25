package runtime

import (
	"encoding/json"
	"math"
	"math/big"
	"reflect"
	"strings"
	"time"
)

// MarshalAnyJSON is json.Marshal for the values of this package, also for those that encoding/json refuses.
// The keys of a map are written as text, and a map whose keys are a union as a list of [MapEntry].
// NaN and the infinities are "NaN", "Infinity" and "-Infinity". A time may have any year.
func MarshalAnyJSON(value any) ([]byte, error) { return json.Marshal(jsonable(reflect.ValueOf(value))) }

func (m Maybe[T]) heldValue() any { return m.value }

// jsonable returns a copy that encoding/json takes, and that has none of this package's MarshalJSON methods.
func jsonable(value reflect.Value) any {
	kind := value.Kind()
	hasNil := kind == reflect.Pointer || kind == reflect.Interface || kind == reflect.Slice || kind == reflect.Map
	if !value.IsValid() || hasNil && value.IsNil() {
		return nil
	}
	switch held := value.Interface().(type) {
	case *big.Int:
		return held
	case time.Time:
		return held.Format(time.RFC3339Nano)
	case interface{ heldValue() any }:
		return jsonable(reflect.ValueOf(held.heldValue()))
	}
	switch {
	case kind == reflect.Pointer || kind == reflect.Interface:
		return jsonable(value.Elem())
	case kind == reflect.Struct:
		return jsonableStruct(value)
	case kind == reflect.Map:
		return jsonableMap(value)
	case kind == reflect.Slice && value.Type().Elem().Kind() != reflect.Uint8:
		items := make([]any, value.Len())
		for index := range items {
			items[index] = jsonable(value.Index(index))
		}
		return items
	case value.CanFloat() && math.IsNaN(value.Float()):
		return "NaN"
	case value.CanFloat() && math.IsInf(value.Float(), 1):
		return "Infinity"
	case value.CanFloat() && math.IsInf(value.Float(), -1):
		return "-Infinity"
	}
	return value.Interface()
}

func jsonableStruct(value reflect.Value) any {
	count := value.NumField()
	if count > 0 && value.Type().Field(count-1).Type == reflect.TypeFor[carriedFields]() {
		count--
	}
	fields := make([]reflect.StructField, count)
	for index := range fields {
		field := value.Type().Field(index)
		if !field.IsExported() || field.Anonymous && len(fields) > 1 {
			// Another package has declared the struct.
			return value.Interface()
		}
		if field.Anonymous {
			return jsonable(value.Field(index))
		}
		fields[index] = reflect.StructField{Name: field.Name, Type: reflect.TypeFor[any](), Tag: field.Tag}
	}
	copied := reflect.New(reflect.StructOf(fields)).Elem()
	for index, field := range fields {
		// omitempty and omitzero leave out a field that stays nil.
		isOmitted := strings.Contains(field.Tag.Get("json"), ",omit")
		if original := value.Field(index); !isOmitted || !original.IsZero() {
			copied.Field(index).Set(reflect.ValueOf(new(jsonable(original))))
		}
	}
	return copied.Interface()
}

func jsonableMap(value reflect.Value) any {
	// The keys 1 and "1" of a union would have one name.
	isListed := value.Type().Key().Kind() == reflect.Interface
	entries, object := []MapEntry[any, any]{}, map[string]any{}
	for entry := value.MapRange(); entry.Next(); {
		key, item := jsonable(entry.Key()), jsonable(entry.Value())
		if name := reflect.ValueOf(key); isListed {
			entries = append(entries, MapEntry[any, any]{key, item})
		} else if name.Kind() == reflect.String {
			object[name.String()] = item
		} else {
			text, _ := json.Marshal(key)
			object[string(text)] = item
		}
	}
	if isListed {
		return entries
	}
	return object
}
