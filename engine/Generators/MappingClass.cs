namespace Praetor.Generators;

/// <summary>Completes one class: its declared mappings, and the methods and static fields that their emitters ask for.</summary>
internal sealed class MappingClass(string owner, Mapping[] declared, MappingParser parser, Problems problems)
{
    private readonly List<Mapping> _own = [.. declared.Where(each => each.Owner == owner)];
    private readonly SortedSet<string> _statics = new(StringComparer.Ordinal);

    public List<string> Members()
    {
        List<string> methods = [];
        // Emitting one may add those of inner records.
        for (int i = 0; i < _own.Count; i++)
            methods.Add($"{_own[i].Signature}\n{Source.Block(StatementsOf(_own[i]))}");
        return ["#nullable enable annotations", .. _statics, .. methods];
    }

    /// <summary>The mapping for an inner record: one of this class, else one that another class shares, else a new one.</summary>
    public Mapping MappingFor(Mapping outer, Record record)
    {
        Mapping? found = _own.Concat(declared.Where(static each => each.IsShared)).FirstOrDefault(each =>
            each.Form == outer.Form && each.Record == record && each is { Extras.Length: 0, IsMessage: false }
            && (each.Given is null) == (outer.Given is null));
        if (found is null)
            _own.Add(found = parser.Implicit(outer, record));
        return found;
    }

    public string MethodFor(Mapping outer, Record record) =>
        MappingFor(outer, record) is var found && found.Owner == owner ? found.Method : $"{found.Owner}.{found.Method}";

    /// <summary>The condition that a value is not empty.</summary>
    public string IsSet(FieldType type, string value) => type.Kind switch
    {
        Kind.Text or Kind.Time when type.IsOptional => $"{value} is not null",
        Kind.Text => $"{value}.Length > 0",
        Kind.Time => $"{value} != default",
        Kind.Opaque => $$"""{{value}} is not (null or "{}" or "null")""",
        Kind.Flag => value,
        Kind.List or Kind.Map => $"{value} is {{ {(type.Name.EndsWith("[]", StringComparison.Ordinal) ? "Length" : "Count")}: > 0 }}",
        Kind.Record => $"{value} is not null" + (type.Record!.IsBlock ? $" && {value} != {Empty(type.Record)}" : ""),
        _ => $"{value} != 0",
    };

    /// <summary>The name of a static instance that sets nothing.</summary>
    public string Empty(Record record)
    {
        _statics.Add($"private static readonly {record.FullName} s_empty{record.Name} = {record.Create(static _ => null)};");
        return $"s_empty{record.Name}";
    }

    /// <summary>The name of a static field that keeps what a mapping has built.</summary>
    public string Cache(Mapping mapping, string type)
    {
        _statics.Add($"private static {type}? s_built{mapping.Method};");
        return $"s_built{mapping.Method}";
    }

    public string Unsupported(Mapping mapping, Field field) =>
        problems.Unsupported(mapping.Record, field, mapping.Form.ToString(), mapping.Location);

    private IEnumerable<string> StatementsOf(Mapping mapping) => mapping.Form switch
    {
        Form.StoredWrite => new StoredCode(this, mapping).Write(),
        Form.StoredRead => new StoredCode(this, mapping).Read(),
        Form.Answer => new AnswerCode(this, mapping).Write(),
        Form.Body => new BodyCode(this, mapping).Read(),
        Form.FileWrite => new FileCode(this, mapping).Write(),
        Form.Selectors => new SelectorCode(this, mapping).Build(),
        _ => new LookupCode(this, mapping).Read(),
    };
}
