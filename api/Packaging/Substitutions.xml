<!-- FASTER can store objects as XML. The record heap stores only bytes, so the native binary needs neither that serializer nor the XML writers behind it. -->
<linker>
  <assembly fullname="FASTER.core">
    <type fullname="FASTER.core.DataContractObjectSerializer`1">
      <!-- The compiler writes a parameter of type T without a name. -->
      <method signature="System.Void Serialize(&amp;)" body="remove" />
      <method signature="System.Void Deserialize(&amp;)" body="remove" />
    </type>
  </assembly>
  <!-- HTTP checks accept gzip only, but the handler that unpacks it also refers to Brotli, whose code and dictionaries take 0.7 MB. -->
  <assembly fullname="System.Net.Http">
    <type fullname="System.Net.Http.DecompressionHandler/BrotliDecompressedContent">
      <method signature="System.IO.Stream GetDecompressedStream(System.IO.Stream)" body="remove" />
    </type>
  </assembly>
</linker>
