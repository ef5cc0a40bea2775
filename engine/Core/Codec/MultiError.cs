namespace Praetor.Core.Codec;

/// <summary>Several errors as one text, in the form that clients know.</summary>
public static class MultiError
{
    /// <summary>Further errors are only counted. Each item of a long list can have several.</summary>
    private const int MaxShown = 1000;

    /// <summary>Returns the text, or an empty one without errors.</summary>
    public static string Of(IReadOnlyCollection<string> errors) => errors.Count switch
    {
        0 => "",
        1 => $"1 error occurred:\n\t* {errors.First()}\n\n",
        _ => $"{errors.Count} errors occurred:\n{string.Concat(errors.Take(MaxShown).Select(static error => $"\t* {error}\n"))}\n",
    };
}
