using System.Diagnostics;
using System.Globalization;
using System.Text.Json;
using Praetor.Tests.Fuzz;

const int MaxKeptBytes = 1024;
const int MaxKeptInputs = 20_000;

return args switch
{
    ["--minutes", var text] when IsNumber(text, out int minutes) => Fuzz(minutes, Random.Shared.Next()),
    ["--minutes", var text, "--seed", var other] when IsNumber(text, out int minutes) && IsNumber(other, out int seed) =>
        Fuzz(minutes, seed),
    ["--show", _, ..] when args[1..].All(File.Exists) => Show(args[1..]),
    _ => Usage(),
};

static bool IsNumber(string text, out int number) => int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out number);

static int Usage()
{
    Console.Error.WriteLine("usage: --minutes N [--seed N]   fuzzes the parser of HTTP/1.1, and writes a finding to a file");
    Console.Error.WriteLine("       --show FILE...           checks files that exist, and prints their four readings as JSON");
    return 2;
}

static int Show(string[] files)
{
    foreach (string file in files)
    {
        Reading[] readings = new Oracles().Check(File.ReadAllBytes(file), new Random(0));
        var shown = readings.Select(static each => new { each.Messages, each.Refusal?.Status, each.Refusal?.Message });
        Console.WriteLine(JsonSerializer.Serialize(shown));
    }

    return 0;
}

static int Fuzz(int minutes, int seed)
{
    var random = new Random(seed);
    (Inputs inputs, Oracles oracles, HashSet<string> outcomes) = (new(random), new(), []);
    (long tried, long accepted, Stopwatch clock) = (0, 0, Stopwatch.StartNew());
    Console.WriteLine($"seed {seed}");
    for (int minute = 1; minute <= minutes; minute++)
    {
        for (; clock.Elapsed.TotalMinutes < minute; tried++)
        {
            byte[] input = inputs.Next();
            try
            {
                Reading[] readings = oracles.Check(input, random);
                accepted += readings.Any(static each => each.Messages.Count > 0) ? 1 : 0;
                // An input that the readers judge in a new way is a good start for further changes.
                string outcome = string.Concat(readings.Select(static each => (Math.Min(each.Messages.Count, 3), each.Refusal?.Message)));
                if (input.Length <= MaxKeptBytes && inputs.Count < MaxKeptInputs && outcomes.Add(outcome))
                    inputs.Add(input);
            }
            catch (Exception finding)
            {
                string file = Path.GetFullPath($"finding-{seed}.http");
                File.WriteAllBytes(file, input);
                Console.WriteLine($"finding after {tried} inputs, written to {file}\n{finding}");
                return 1;
            }
        }

        Console.WriteLine($"minute {minute}: {tried} inputs tried, {accepted} with a whole message, {outcomes.Count} kinds of outcome");
    }

    Console.WriteLine($"no finding in {tried} inputs and {Environment.CpuUsage.TotalTime.TotalMinutes:F1} minutes of processor time");
    return 0;
}
