namespace Praetor.Api.Manual.Generator;

/// <summary>Renews the generated files of the manual in the checkout that it was built from.</summary>
internal static class Program
{
    private static async Task<int> Main()
    {
        try
        {
            Dictionary<string, string> files = await GeneratedFiles.AllAsync();
            foreach ((string path, string text) in files)
                Renew(path, text);
            foreach (string leftOver in Directory.GetFiles(Checkout.PathOf(FieldPages.Folder)).Except(files.Keys.Select(Checkout.PathOf)))
                File.Delete(leftOver);
            return 0;
        }
        catch (FormatException mistakes)
        {
            await Console.Error.WriteLineAsync(mistakes.Message);
            return 1;
        }
    }

    /// <summary>Writes a file unless it is current: a new time of openapi.json would have the program compiled again.</summary>
    private static void Renew(string pathFromTop, string text)
    {
        string path = Checkout.PathOf(pathFromTop);
        if (File.Exists(path) && File.ReadAllText(path) == text)
            return;
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, text);
        Console.WriteLine($"renewed {pathFromTop}");
    }
}
