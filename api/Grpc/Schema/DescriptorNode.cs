using Google.Protobuf;

namespace Praetor.Api.Grpc.Schema;

/// <summary>A message of descriptor.proto, read by numbers. Google's classes for it would bring their reflection into the binary.</summary>
internal sealed class DescriptorNode
{
    private readonly Dictionary<int, List<ByteString>> _texts = [];
    private readonly Dictionary<int, int> _numbers = [];

    public DescriptorNode(CodedInputStream input)
    {
        while (input.ReadTag() is not 0 and uint tag)
        {
            int field = WireFormat.GetTagFieldNumber(tag);
            if (WireFormat.GetTagWireType(tag) == WireFormat.WireType.Varint)
                _numbers[field] = input.ReadInt32();
            else if (WireFormat.GetTagWireType(tag) != WireFormat.WireType.LengthDelimited)
                input.SkipLastField();
            else if (_texts.TryGetValue(field, out List<ByteString>? earlier))
                earlier.Add(input.ReadBytes());
            else
                _texts[field] = [input.ReadBytes()];
        }
    }

    public int? Number(int field) => _numbers.TryGetValue(field, out int number) ? number : null;

    public string Text(int field) => _texts.TryGetValue(field, out List<ByteString>? texts) ? texts[0].ToStringUtf8() : "";

    public List<DescriptorNode> Children(int field) =>
        _texts.GetValueOrDefault(field)?.ConvertAll(static bytes => new DescriptorNode(bytes.CreateCodedInput())) ?? [];
}
