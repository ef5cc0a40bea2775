using System.Runtime.CompilerServices;

namespace Praetor.Api.Manual.Generator;

/// <summary>The checkout that the generator was built from.</summary>
internal static class Checkout
{
    /// <summary>The folder of the generator, from the top.</summary>
    public const string OwnFolder = "api/Manual/Generator";

    /// <summary>The C# files of the product, with their texts.</summary>
    public static IReadOnlyList<(string Path, string Text)> Sources { get; } =
    [
        .. from folder in (string[])["api", "engine", "transport"]
           from path in Directory.EnumerateFiles(PathOf(folder), "*.cs", SearchOption.AllDirectories).Order(StringComparer.Ordinal)
           where !path.StartsWith(PathOf(OwnFolder), StringComparison.Ordinal)
           select (path, File.ReadAllText(path)),
    ];

    /// <summary>Makes a path from the top of the checkout absolute.</summary>
    public static string PathOf(string path) => Path.GetFullPath($"../../../{path}", Path.GetDirectoryName(ThisFile())!);

    private static string ThisFile([CallerFilePath] string path = "") => path;
}
