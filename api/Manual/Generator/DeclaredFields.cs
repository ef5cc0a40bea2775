using System.Reflection;
using System.Text.Json.Nodes;
using Praetor.Core.Codec;

namespace Praetor.Api.Manual.Generator;

/// <summary>Adds to the schema of a record what the declarations of its fields say: the meaning, the default and the size.</summary>
internal sealed class DeclaredFields(Summaries summaries)
{
    /// <summary>Describes the members of a schema whose names are a prefix and the name of a field. Others are left as they are.</summary>
    public void Describe(JsonObject schema, Type record, string prefix = "")
    {
        foreach (PropertyInfo property in record.GetProperties(BindingFlags.Public | BindingFlags.Instance))
        {
            FieldAttribute? field = AttributeOf(property);
            if (Find(schema, prefix + NameOf(property, field)) is not { } member || member["description"] is not null)
                continue;
            if (summaries.Of(property) is { } meaning)
                member["description"] = meaning;
            if ((summaries.DefaultOf(property) ?? field?.Default) is { } byDefault)
                member[SchemaText.Default] = byDefault.Contains(' ') || byDefault.Contains('`') ? byDefault : $"`{byDefault}`";

            JsonObject item = SchemaTree.ItemOf(member);
            Type type = ItemTypeOf(property.PropertyType);
            if (item["properties"] is not null)
                Describe(item, type);
            else if ((string?)item["format"] == "int64")
                SetSize(item, type);
        }
    }

    /// <summary>Returns the member with a name, which may have a dot; null if the schema lacks it.</summary>
    private static JsonObject? Find(JsonObject schema, string name) =>
        name.Split('.').Aggregate((JsonNode?)schema, static (outer, part) => outer?["properties"]?[part])?.AsObject();

    private static string NameOf(PropertyInfo property, FieldAttribute? field) =>
        field?.Name ?? (property.Name.EndsWith("Ns", StringComparison.Ordinal) ? property.Name[..^2] : property.Name);

    /// <summary>Returns the attribute of a property, which a positional record has at its parameter.</summary>
    private static FieldAttribute? AttributeOf(PropertyInfo property) => property.GetCustomAttribute<FieldAttribute>()
        ?? property.DeclaringType!.GetConstructors().SelectMany(static each => each.GetParameters())
            .FirstOrDefault(each => each.Name == property.Name)?.GetCustomAttribute<FieldAttribute>();

    private static Type ItemTypeOf(Type type) =>
        (type.GetElementType() ?? type.GenericTypeArguments.LastOrDefault()) is { } item ? ItemTypeOf(item) : type;

    /// <summary>Gives an integer the format of its declared type, if that is not <c>long</c>.</summary>
    private static void SetSize(JsonObject integer, Type declared)
    {
        if (declared == typeof(ulong))
        {
            foreach ((string keyword, JsonNode? value) in SchemaText.Unsigned())
                integer[keyword] = value!.DeepClone();
        }
        else if (declared == typeof(int))
        {
            integer["format"] = "int32";
        }
    }
}
