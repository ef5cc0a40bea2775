using Praetor.Core.Json;
using Praetor.Core.State.Catalog;

namespace Praetor.Core.Mesh.Proxies;

/// <summary>Problems in plans and reports: the texts in <c>Problems</c>, and the rest at the same place of a second list.</summary>
public static class ProblemJson
{
    private const string Texts = "Problems";
    private const string Kinds = "ProblemKinds";

    /// <summary>Writes both lists as members.</summary>
    public static void Write(GoJsonWriter json, IReadOnlyList<ProxyProblem> problems)
    {
        SortedList<string, object?> lists = ObjectOf(problems);
        foreach (string name in lists.Keys.Reverse())
        {
            json.Name(name);
            json.Any(lists[name]);
        }
    }

    /// <summary>Returns an object with both lists, and with further members.</summary>
    public static SortedList<string, object?> ObjectOf(IReadOnlyList<ProxyProblem> problems, params (string, object?)[] members) =>
        JsonValues.Object(
            [(Texts, problems.Select(static each => each.Text)), (Kinds, problems.Count > 0 ? problems.Select(KindOf) : null), .. members]);

    /// <summary>Reads the problems of any object. What is no text is skipped.</summary>
    public static IEnumerable<ProxyProblem> Read(SortedList<string, object?> owner)
    {
        var texts = owner.GetValueOrDefault(Texts) as List<object?> ?? [];
        var kinds = owner.GetValueOrDefault(Kinds) as List<object?> ?? [];
        for (int i = 0; i < texts.Count; i++)
        {
            if (texts[i] is string text)
                yield return Typed(text, kinds.ElementAtOrDefault(i) as SortedList<string, object?>) ?? new(text);
        }
    }

    /// <summary>Leaves in an object only the texts that a reader gets.</summary>
    public static void Show(SortedList<string, object?> owner, Func<ProxyProblem, string> textOf)
    {
        if (owner.ContainsKey(Texts))
            owner[Texts] = new List<object?>(Read(owner).Select(textOf));
        owner.Remove(Kinds);
    }

    /// <summary>Returns the kind of a problem. Its subject is a place in the text, if the text has it.</summary>
    private static object KindOf(ProxyProblem problem)
    {
        int start = problem.Text.IndexOf(problem.Subject, StringComparison.Ordinal);
        return JsonValues.Object(("Kind", problem.Kind.ToString()), ("Token?", problem.IsOfToken),
            ("Subject?", start < 0 ? problem.Subject : ""), ("Start?", Math.Max(start, 0)), ("Length?", problem.Subject.Length));
    }

    private static ProxyProblem? Typed(string text, SortedList<string, object?>? item)
    {
        if (item is null || !Enum.TryParse(item.GetValueOrDefault("Kind") as string, out ProblemKind kind))
            return null;
        int Number(string name, int most) => item.GetValueOrDefault(name) is double number ? (int)Math.Clamp(number, 0, most) : 0;
        int start = Number("Start", text.Length);
        string subject = item.GetValueOrDefault("Subject") as string ?? text.Substring(start, Number("Length", text.Length - start));
        return new(text, kind, subject) { IsOfToken = item.GetValueOrDefault("Token") is true };
    }
}
