namespace Praetor.Api.Grpc.Schema;

/// <summary>A field of a message. The keys of a map are strings; its kind and type are those of its values.</summary>
internal sealed class ProtoField
{
    public required ProtoMessage Owner { get; init; }

    /// <summary>In snake_case.</summary>
    public required string Name { get; init; }

    /// <summary>In lowerCamelCase.</summary>
    public required string JsonName { get; init; }

    public required int Number { get; init; }

    public required ProtoKind Kind { get; init; }

    public ProtoMessage? Message { get; init; }

    /// <summary>The numbers of an enum by their names.</summary>
    public IReadOnlyDictionary<string, int>? EnumValues { get; init; }

    /// <summary>Whether it is a list. A map is none.</summary>
    public bool IsRepeated { get; init; }

    public bool IsMap { get; init; }

    public string? Oneof { get; init; }

    /// <summary>The fields that must be unset while this one is set.</summary>
    public IEnumerable<ProtoField> Rivals => Owner.Fields.Where(other => other != this && Oneof is not null && other.Oneof == Oneof);
}
