namespace Praetor.Api.Grpc.Schema;

/// <summary>The types of fields that our files use, with the numbers that they have in a descriptor.</summary>
internal enum ProtoKind
{
    Double = 1,
    Float = 2,
    Int64 = 3,
    UInt64 = 4,
    Int32 = 5,
    Bool = 8,
    String = 9,
    Message = 11,
    Bytes = 12,
    UInt32 = 13,
    Enum = 14,
}
