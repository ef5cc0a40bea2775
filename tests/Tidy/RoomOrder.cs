using System.Text.RegularExpressions;
using Praetor.Tests.Support;

namespace Praetor.Tests.Tidy;

/// <summary>Code in one folder that depends on another folder.</summary>
/// <param name="From">The folder of the code.</param>
/// <param name="Source">The type that depends, or the name of the file with a using directive.</param>
/// <param name="To">The folder that it depends on.</param>
/// <param name="Target">The type that is used, or the using directive.</param>
internal sealed record Arrow(string From, string Source, string To, string Target);

/// <summary>Judges the arrows between folders by layers of rooms, the lowest first. <see cref="RoomOrderTests"/> declares them.</summary>
internal sealed partial class RoomOrder((string Project, string Rooms)[] layers)
{
    private static readonly (string Folder, string Namespace, string Assembly)[] s_projects =
    [
        ("engine/Core", "Praetor.Core", "Praetor.Core.dll"),
        ("engine/Storage", "Praetor.Storage", "Praetor.Storage.dll"),
        ("engine/Runtime", "Praetor.Runtime", "Praetor.Runtime.dll"),
        ("transport", "Praetor.Transport", "Praetor.Transport.dll"),
        ("api", "Praetor.Api", "praetor.dll"),
    ];

    private readonly Dictionary<string, int> _layerOf = (
        from layer in layers.Index()
        from room in layer.Item.Rooms.Split(' ')
        select (room == "." ? layer.Item.Project : $"{layer.Item.Project}/{room}", layer.Index)).ToDictionary();

    /// <summary>The names of the product's assemblies.</summary>
    public static IEnumerable<string> Assemblies => s_projects.Select(project => Path.GetFileNameWithoutExtension(project.Assembly));

    /// <summary>The declared rooms, as folders.</summary>
    public IEnumerable<string> Rooms => _layerOf.Keys;

    /// <summary>The product's source files, from the top of the repository. The generator of the manual is no part of it.</summary>
    public static IEnumerable<string> Sources() => Repository.Files("*.cs")
        .Select(path => Path.GetRelativePath(Repository.Top(), path))
        .Where(path => !path.StartsWith("api/Manual/", StringComparison.Ordinal))
        .Where(path => s_projects.Any(project => path.StartsWith(project.Folder + "/", StringComparison.Ordinal)));

    /// <summary>The arrows in the compiled product.</summary>
    public static IEnumerable<Arrow> CompiledArrows() =>
        from project in s_projects
        from use in CompiledUses.Of(Path.Combine(AppContext.BaseDirectory, project.Assembly))
        where use.User.Namespace != use.Used.Namespace
        let user = FolderOf(use.User.Namespace)
        let used = FolderOf(use.Used.Namespace)
        where user is not null && used is not null
        select new Arrow(user, use.User.Name, used, use.Used.Name);

    /// <summary>The using directives. They reveal the use of constants, which the compiled code does not show.</summary>
    public static IEnumerable<Arrow> WrittenArrows() =>
        from path in Sources()
        where path != "api/Program.cs"
        from Match directive in Using().Matches(File.ReadAllText(Path.Combine(Repository.Top(), path)))
        let used = FolderOf(directive.Groups[1].Value)
        where used is not null
        select new Arrow(Path.GetDirectoryName(path)!, Path.GetFileName(path), used, directive.Value);

    /// <summary>The nearest declared room around a folder, or null. The top of a project does not include its folders.</summary>
    public string? RoomOf(string folder)
    {
        if (_layerOf.ContainsKey(folder))
            return folder;
        string? parent = Path.GetDirectoryName(folder);
        return parent is null || s_projects.Any(project => project.Folder == parent) ? null : RoomOf(parent);
    }

    /// <summary>The arrows between two rooms that do not point to a lower layer.</summary>
    public IEnumerable<(string From, string To, Arrow Arrow)> Against(IEnumerable<Arrow> arrows) =>
        from arrow in arrows
        let user = RoomOf(arrow.From)
        let used = RoomOf(arrow.To)
        where user is not null && used is not null && user != used && _layerOf[used] >= _layerOf[user]
        select (user, used, arrow);

    /// <summary>Names the file, the type and what it uses. Of a partial type it names every file.</summary>
    public static string Describe(Arrow arrow)
    {
        var declaration = new Regex($@"\b(class|struct|record|interface|enum|delegate .*) {Regex.Escape(arrow.Source)}\b");
        IEnumerable<string> files = Directory.EnumerateFiles(Path.Combine(Repository.Top(), arrow.From), "*.cs")
            .Where(path => Path.GetFileName(path) == arrow.Source || declaration.IsMatch(File.ReadAllText(path)))
            .Select(path => $"{arrow.From}/{Path.GetFileName(path)}").Order(StringComparer.Ordinal);
        return $"{string.Join(", ", files)}: {arrow.Source} > {arrow.Target} ({arrow.To})";
    }

    private static string? FolderOf(string space) => s_projects
        .Where(project => (space + ".").StartsWith(project.Namespace + ".", StringComparison.Ordinal))
        .Select(project => project.Folder + space[project.Namespace.Length..].Replace('.', '/'))
        .FirstOrDefault();

    [GeneratedRegex(@"^using (Praetor[\w.]+);", RegexOptions.Multiline)]
    private static partial Regex Using();
}
