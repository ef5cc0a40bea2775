using System.Globalization;
using Praetor.Core.Codec;

namespace Praetor.Api.Grpc.Patches;

/// <summary>Conditions on a version that must all hold, such as <c>&gt;= 1.20, &lt; 2</c> (dataplane 10).</summary>
internal sealed class VersionConstraints
{
    // Longer ones first.
    private static readonly string[] s_operators = [">=", "<=", "!=", "~>", ">", "<", "=", ""];

    private readonly List<(string Operator, Number Bound)> _all = [];
    private readonly string _field;

    private VersionConstraints(string field) => _field = field;

    /// <param name="field">Its name, for errors.</param>
    /// <param name="text">Empty for any version.</param>
    /// <exception cref="FormatException">The text is no list of constraints.</exception>
    public static VersionConstraints Parse(string field, string text)
    {
        var constraints = new VersionConstraints(field);
        foreach (string part in text.Length == 0 ? [] : text.Split(',', StringSplitOptions.TrimEntries))
        {
            string sign = s_operators.First(each => part.StartsWith(each, StringComparison.Ordinal));
            Number bound = Number.Of(part[sign.Length..].TrimStart())
                ?? throw new FormatException($"{field}: {GoQuote.Quote(part)} is no version constraint, such as \">= 1.20\"");
            constraints._all.Add((sign, bound));
        }

        return constraints;
    }

    /// <exception cref="FormatException">There are constraints, and the version is unknown.</exception>
    public bool Allow(string version)
    {
        foreach ((string sign, Number bound) in _all)
        {
            Number actual = Number.Of(version) ?? throw new FormatException($"{_field} cannot be checked, as the version is not known");
            int order = actual.CompareTo(bound);
            bool holds = sign switch
            {
                ">=" => order >= 0,
                "<=" => order <= 0,
                ">" => order > 0,
                "<" => order < 0,
                "!=" => order != 0,
                // Only the last part that is written may grow.
                "~>" => order >= 0 && actual.CompareParts(bound, bound.Parts.Length - 1) == 0,
                _ => order == 0,
            };
            if (!holds)
                return false;
        }

        return true;
    }

    private sealed record Number(int[] Parts, string PreRelease)
    {
        public static Number? Of(string text)
        {
            string version = (text.StartsWith('v') ? text[1..] : text).Split('+')[0];
            // A pre-release that begins with a letter needs no hyphen.
            int end = version.TakeWhile(static each => !char.IsAsciiLetter(each) && each is not ('-' or '~')).Count();
            string preRelease = version[end..] is ['-', .. string rest] ? rest : version[end..];
            string[] written = version[..end].Split('.');
            int[] parts = new int[written.Length];
            for (int i = 0; i < parts.Length; i++)
            {
                if (!int.TryParse(written[i], NumberStyles.None, CultureInfo.InvariantCulture, out parts[i]))
                    return null;
            }

            return text.Contains(' ', StringComparison.Ordinal) ? null : new Number(parts, preRelease);
        }

        public int CompareTo(Number other)
        {
            int order = CompareParts(other, Math.Max(Parts.Length, other.Parts.Length));
            if (order != 0)
                return order;
            // A release comes after its pre-releases.
            return PreRelease.Length == 0 || other.PreRelease.Length == 0
                ? other.PreRelease.Length - PreRelease.Length
                : string.CompareOrdinal(PreRelease, other.PreRelease);
        }

        public int CompareParts(Number other, int count)
        {
            for (int i = 0; i < count; i++)
            {
                if (Part(i) != other.Part(i))
                    return Part(i).CompareTo(other.Part(i));
            }

            return 0;
        }

        private int Part(int index) => index < Parts.Length ? Parts[index] : 0;
    }
}
