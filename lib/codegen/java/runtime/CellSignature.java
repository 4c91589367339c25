import java.util.Iterator;
import java.util.List;

/** A method with the codecs of its parameters and its result. */
record CellSignature<T>(CellMethod method, WireCodec<T> result, List<WireField> params) {
  /** Encodes the arguments, one value for each parameter. That of a rest parameter is an array. */
  byte[] pack(Object[] values, String service) {
    return new WireWriter("args", 1, service)
        .pack(writer -> WireStruct.writeElements(writer, params, index -> values[index]));
  }

  /** Returns null for a method without stream parameter. */
  CellUpload<?> uploadOf(Object[] values) {
    for (int index = 0; index < values.length; index++) {
      if (params.get(index).form() == WireField.WireForm.STREAM) {
        return new CellUpload<Object>(params.get(index).codec(), (Iterator<?>) values[index]);
      }
    }
    return null;
  }
}
