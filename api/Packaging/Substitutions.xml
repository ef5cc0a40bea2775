<!-- FASTER can store objects as XML. The record heap stores only bytes, so the native binary needs neither that serializer nor the XML writers behind it. -->
<linker>
  <assembly fullname="FASTER.core">
    <type fullname="FASTER.core.DataContractObjectSerializer`1">
      <method signature="System.Void Serialize(T&amp;)" body="remove" />
      <method signature="System.Void Deserialize(T&amp;)" body="remove" />
    </type>
    <!-- It prints the method of an Action, for which the compiler would keep the metadata of every such method. -->
    <type fullname="FASTER.core.LightEpoch/EpochActionPair">
      <method signature="System.String ToString()" body="remove" />
    </type>
  </assembly>
  <!-- No message of gRPC is printed. Printing needs descriptors, whose types every agent would unpack at its start. -->
  <assembly fullname="Google.Protobuf">
    <type fullname="Google.Protobuf.JsonFormatter">
      <method signature="System.String ToDiagnosticString(Google.Protobuf.IMessage)" body="remove" />
    </type>
    <type fullname="Google.Protobuf.Collections.RepeatedField`1">
      <method signature="System.String ToString()" body="remove" />
    </type>
    <type fullname="Google.Protobuf.Collections.MapField`2">
      <method signature="System.String ToString()" body="remove" />
    </type>
  </assembly>
  <!-- An attribute keeps all public methods of the generated gRPC services. Nothing calls these, which would bring the descriptors
       back, and with List<T>.AsReadOnly some types for every list of the program. -->
  <assembly fullname="praetor">
    <type fullname="Praetor.Api.Grpc.Protos.ACLService">
      <method signature="Google.Protobuf.Reflection.ServiceDescriptor get_Descriptor()" body="remove" />
    </type>
    <type fullname="Praetor.Api.Grpc.Protos.ConnectCAService">
      <method signature="Google.Protobuf.Reflection.ServiceDescriptor get_Descriptor()" body="remove" />
    </type>
    <type fullname="Praetor.Api.Grpc.Protos.DNSService">
      <method signature="Google.Protobuf.Reflection.ServiceDescriptor get_Descriptor()" body="remove" />
    </type>
    <type fullname="Praetor.Api.Grpc.Protos.DataplaneService">
      <method signature="Google.Protobuf.Reflection.ServiceDescriptor get_Descriptor()" body="remove" />
    </type>
    <type fullname="Praetor.Api.Grpc.Protos.ServerDiscoveryService">
      <method signature="Google.Protobuf.Reflection.ServiceDescriptor get_Descriptor()" body="remove" />
    </type>
    <type fullname="Praetor.Api.Grpc.Protos.Discovery.AggregatedDiscoveryService">
      <method signature="Google.Protobuf.Reflection.ServiceDescriptor get_Descriptor()" body="remove" />
    </type>
  </assembly>
  <assembly fullname="Grpc.Core.Api">
    <type fullname="Grpc.Core.ServerServiceDefinition/Builder">
      <method signature="Grpc.Core.ServerServiceDefinition Build()" body="remove" />
    </type>
  </assembly>
  <!-- HTTP checks accept gzip only, but the handler that unpacks it also refers to the large libraries of Brotli and Zstandard. -->
  <assembly fullname="System.Net.Http">
    <type fullname="System.Net.Http.DecompressionHandler/BrotliDecompressedContent">
      <method signature="System.IO.Stream GetDecompressedStream(System.IO.Stream)" body="remove" />
    </type>
    <type fullname="System.Net.Http.DecompressionHandler/ZstandardDecompressedContent">
      <method signature="System.IO.Stream GetDecompressedStream(System.IO.Stream)" body="remove" />
    </type>
  </assembly>
  <!-- XmlTree refuses a DTD before it is parsed. That parser needs the types of XML Schema, which every agent would unpack. -->
  <assembly fullname="System.Private.Xml">
    <type fullname="System.Xml.XmlTextReaderImpl">
      <method signature="System.Void ParseDtd()" body="remove" />
      <method signature="System.Void ParseDtdFromParserContext()" body="remove" />
    </type>
  </assembly>
</linker>
