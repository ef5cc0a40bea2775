using System.Text.Json;
using Praetor.Api.Client;
using Praetor.Runtime;
using Praetor.Runtime.Datacenters;

namespace Praetor.Api.Integrations.Kubernetes;

/// <summary>Reads what the HTTP API of the servers answers to a duty.</summary>
internal static class ServerAnswers
{
    private const int MaxErrorChars = 400;

    /// <exception cref="IOException">It is a refusal.</exception>
    public static JsonElement Json(this DatacenterAnswer answer) =>
        answer.Status == 200 ? JsonElement.Parse(answer.Body.Span) : throw answer.ToException();

    /// <summary>A failure without a body was no answer.</summary>
    public static IOException ToException(this DatacenterAnswer answer) =>
        new(answer is { Body.IsEmpty: true, Text: [_, ..] text } ? text : $"the servers answered {answer.Status} {answer.Error()}");

    /// <summary>Returns the text of a refusal, or the first error of a transaction.</summary>
    public static string Error(this DatacenterAnswer answer)
    {
        string text = JsonObjects.Parse(answer.Body.Span) is { } outcome
            ? outcome.Field("Errors").Elements().FirstOrDefault().Text("What")
            : answer.Text;
        return text[..Math.Min(text.Length, MaxErrorChars)];
    }
}
