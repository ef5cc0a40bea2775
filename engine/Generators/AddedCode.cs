namespace Praetor.Generators;

/// <summary>Emits an <c>AddedField</c> for each field with a level. Its value has the usual stored form.</summary>
internal sealed class AddedCode(MappingClass owner, Mapping mapping)
{
    public IEnumerable<string> List() => ["return", "[", .. mapping.Record.Added.Select(Entry), "];"];

    private string Entry(Field field)
    {
        // Every form must be able to hold the field, also the schema of the configuration.
        if (field.Type is not ((Kind.Text or Kind.Flag or Kind.Int32, _) or (Kind.List, Kind.Text)))
            return $"{owner.Unsupported(mapping, field)},";
        string value = $"record.{field.Property}";
        string write = Stored(Form.StoredWrite).Write(field, field.Type, "to", value);
        string read = Stored(Form.StoredRead).Read(field, field.Type, "from");
        return $$"""
            new({{field.Position}}, {{field.Level}}, {{Source.Literal(Source.WithUnderscores(field.Name))}}, typeof({{field.Type.Name}}),
                static record => {{owner.IsSet(field.Type, value)}},
                static (to, record) => { {{write}}; },
                static (ref from, record) => record with { {{field.Property}} = {{read}} }),
            """;
    }

    private StoredCode Stored(Form form) => new(owner, new Mapping(form, mapping.Record, mapping.Owner, mapping.Method));
}
