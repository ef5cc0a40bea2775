using System.Diagnostics.CodeAnalysis;
using Praetor.Api.Http.Reads;
using Praetor.Core.Filtering;

namespace Praetor.Api.Http.Catalog;

/// <summary><c>?filter=</c> of a list (http-core 4). No state.</summary>
public static class RowFilters
{
    /// <summary>Compiles the filter of a request; false with the refusal, and then there is no filter. No filter given keeps every row. Matching has the time that <see cref="FilterTime"/> gives.</summary>
    public static bool TryRead<T>(QueryParameters query, SelectorSchema<T> selectors, [NotNullWhen(true)] out Filter<T>? filter, out Refusal refusal)
    {
        bool compiles = Filter.TryCompile(query.Get("filter"), selectors, out filter, out FilterRefusal? why, FilterTime.Regexes);
        refusal = compiles ? default : new Refusal(500, why!.Text);
        return compiles;
    }

    /// <summary>Answers with the query for the request's filter, or refuses the filter.</summary>
    internal static ValueTask AnswerAsync<T>(ApiRequest request, SelectorSchema<T> selectors, Func<Filter<T>, BlockingQuery> make) =>
        TryRead(request.Query, selectors, out Filter<T>? filter, out Refusal refusal)
            ? make(filter).AnswerAsync(request)
            : request.RefuseAsync(refusal);
}
