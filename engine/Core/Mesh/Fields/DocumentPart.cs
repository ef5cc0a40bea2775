using Praetor.Core.Json;

namespace Praetor.Core.Mesh.Fields;

/// <summary>One object of a plan or a chain. It reads what <see cref="JsonMembers"/> writes.</summary>
internal sealed class DocumentPart(object? document, DocumentReader reader)
{
    public SortedList<string, object?> Members { get; } =
        Documents.Members(document) ?? throw new GoJsonException("not the plan of a proxy: an object is expected");

    public DocumentReader Reader => reader;

    private object? this[string name] => Members.GetValueOrDefault(name);

    public bool Has(string name) => this[name] is not null;

    public string Text(string name) => Documents.Text(this[name], name, reader);

    public bool Flag(string name) => Documents.Flag(this[name], name, reader);

    public long Number(string name) => Documents.Number(this[name], name, reader);

    public long Duration(string name) => Documents.Duration(this[name], name, reader);

    public string[] Texts(string name) => [.. Documents.Items(this[name]).Select(item => Documents.Text(item, name, reader))];

    public T[] Items<T>(string name, Func<DocumentPart, T> read) where T : class =>
        [.. Documents.Items(this[name]).Select(item => read(new DocumentPart(item, reader)))];

    public T[] Items<T>(string name, ObjectFields<T> fields) where T : class, new() =>
        Items(name, item => fields.Read(item.Members, "", reader)!);

    public T? One<T>(string name, Func<DocumentPart, T> read) where T : class =>
        Has(name) ? read(new DocumentPart(this[name], reader)) : null;

    public T? One<T>(string name, ObjectFields<T> fields) where T : class, new() =>
        Has(name) ? fields.Read(this[name], name, reader) : null;
}
