using System.Text.Json;
using PuppeteerSharp;

namespace Praetor.Tests.Browser;

/// <summary>
/// How quick the UI is (ui 6). It measures and never fails, so <c>load/ui.sh</c> runs it, and no test run does.
/// The page takes its own times, because asking it from outside costs more than most of them.
/// Goals: first paint 200 ms, a usable page 400 ms with 50 KB of scripts and styles, a letter in the filter 16 ms, a frame 33 ms, a write
/// to its row 50 ms, a folder 100 ms, a search 50 ms (400 ms among a million keys), and a heap of 60 MB after a day.
/// </summary>
public sealed class Figures(Chromium chromium, ManyServicesTests.Full agent) : IClassFixture<ManyServicesTests.Full>
{
    private const int KeysPerWrite = 100;
    private const int Rounds = 9;

    /// <summary>Runs before the scripts of a page. <c>until</c> returns the milliseconds from an action to the end of the layout that has a text.</summary>
    private const string Watch = """
        () => {
          const shown = text => new Promise(done => new MutationObserver((_, observer) => {
            if (!document.querySelector('main')?.textContent.includes(text)) return;
            observer.disconnect();
            document.body.getBoundingClientRect();
            done(performance.now());
          }).observe(document, { subtree: true, childList: true, characterData: true }));
          window.firstRows = shown('svc-100');
          window.until = async (text, action) => {
            // A stream sends a change at once only after a quiet quarter of a second (ui 2.1).
            await new Promise(done => setTimeout(done, 400));
            const seen = shown(text), begun = performance.now();
            action();
            return await seen - begun;
          };
          window.type = text => Object.assign(document.querySelector('main input[type=search]'), { value: text }).dispatchEvent(new Event('input', { bubbles: true }));
          window.go = path => { history.pushState(null, '', new URL(path, document.baseURI)); dispatchEvent(new PopStateEvent('popstate')); };
          window.fail = (Status, Output) => fetch('/v1/txn', { method: 'PUT', body: JSON.stringify([{ Check: { Verb: 'set', Check: { Node: 'm0', CheckID: 'c', ServiceID: 'svc-0', Name: 'tcp', Status, Output } } }]) });
        }
        """;

    /// <summary>Types a word letter by letter, and returns the time from each letter to the end of the layout.</summary>
    private const string Type = """
        async () => {
          const times = [];
          for (let round = 0; round < 10; round++) for (const text of ['s', 'sv', 'svc', 'svc-', 'svc-4', 'svc-42', 'svc-421', 'svc-42', 'svc-4', '']) {
            await new Promise(done => setTimeout(done, 100));
            const begun = performance.now();
            type(text);
            await null;
            if (!document.querySelector('.table .row').textContent.includes(text)) throw new Error('the rows are drawn later than they are measured');
            document.body.getBoundingClientRect();
            times.push(performance.now() - begun);
          }
          return times;
        }
        """;

    /// <summary>Scrolls for three seconds, and returns the times between frames.</summary>
    private const string Scroll = """
        async () => {
          const table = document.querySelector('.table'), times = [];
          let before = performance.now();
          for (const end = before + 3000; before < end;) {
            table.scrollTop += 300;
            await new Promise(done => requestAnimationFrame(done));
            const now = performance.now();
            times.push(now - before);
            before = now;
          }
          return times;
        }
        """;

    private readonly OrderedDictionary<string, List<double>> _figures = [];

    [Fact(Explicit = true)]
    public async Task Are_printed()
    {
        await FillAsync(0, 100_000);
        for (int round = 0; round < Rounds; round++)
            await WalkAsync(FirstVisitAsync);
        await WalkAsync(ServicesAsync);
        await WalkAsync(EnduranceAsync);
        await WalkAsync(KeysAsync);

        ITestOutputHelper output = TestContext.Current.TestOutputHelper!;
        output.WriteLine("| | p50 | p95 |\n|---|---|---|");
        foreach ((string what, List<double> values) in _figures)
        {
            values.Sort();
            output.WriteLine(FormattableString.Invariant($"| {what} | {values[values.Count / 2]:0.#} | {values[values.Count * 95 / 100]:0.#} |"));
        }
    }

    private Task WalkAsync(Func<Person, Task> journey) => chromium.WalkAsync(agent.Ui, async person =>
    {
        await person.Page.EvaluateFunctionOnNewDocumentAsync(Watch);
        // The browser is busy with a new profile for a while.
        await Task.Delay(1000);
        await person.OpenAsync("dc1/services");
        await person.Page.EvaluateExpressionAsync("firstRows");
        await person.SeeAsync("10,001 of 10,001");
        await journey(person);
    });

    private async Task FirstVisitAsync(Person person)
    {
        await AddAsync(person, "services page usable, empty cache, ms", "firstRows");
        await AddAsync(person, "first paint, ms", "new Promise(done => new PerformanceObserver(list => done(list.getEntries()[0].startTime)).observe({ type: 'paint', buffered: true }))");
        await AddAsync(person, "scripts and styles for it, KB", "performance.getEntriesByType('resource').filter(each => each.name.includes('/assets/')).reduce((sum, each) => sum + each.encodedBodySize, 0) / 1024");
        await person.OpenAsync("dc1/services");
        await AddAsync(person, "services page usable, second visit, ms", "firstRows");
    }

    private async Task ServicesAsync(Person person)
    {
        await AddAsync(person, "letter in the filter, ms", $"({Type})()");
        for (int round = 0; round < Rounds; round++)
            await AddAsync(person, "from a write to its row, ms", $"fail('passing', '').then(() => until('broken {round}', () => fail('critical', 'broken {round}')))");
        await AddAsync(person, "frame while scrolling, ms", $"({Scroll})()");
    }

    private async Task EnduranceAsync(Person person)
    {
        ICDPSession tools = await person.Page.CreateCDPSessionAsync();
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(100));
        for (int minute = 1; minute <= 3; minute++)
        {
            for (int i = 0; i < 600 && await pace.WaitForNextTickAsync(); i++)
                await agent.RegisterAsync("m0", $"svc-{i % 25}", i % 2 == 0 ? "critical" : "passing", $"change {i}");
            await tools.SendAsync("HeapProfiler.collectGarbage");
            _figures[$"heap of the tab after minute {minute} of ten changes a second, MB"] = [(await tools.SendAsync<JsonElement>("Runtime.getHeapUsage")).GetProperty("usedSize").GetDouble() / 1e6];
        }
    }

    private async Task KeysAsync(Person person)
    {
        for (int round = 0; round < Rounds; round++)
        {
            await person.ShowAsync("dc1/kv");
            await AddAsync(person, "folder of 10,000 keys opened, ms", $"until('1001', () => go('dc1/kv/many/{round}/'))");
        }

        await SearchAsync(person, "search among 100,000 keys, ms");
        await FillAsync(100_000, 1_000_000);
        await SearchAsync(person, "search among 1,000,000 keys, ms");
    }

    private async Task SearchAsync(Person person, string what)
    {
        await person.ShowAsync("dc1/kv");
        for (int round = 0; round < Rounds; round++)
            await AddAsync(person, what, $"until('many/9/999{round}', () => type('/9/999{round} many'))");
    }

    private async Task FillAsync(int from, int until)
    {
        for (int i = from; i < until; i += KeysPerWrite)
        {
            IEnumerable<string> writes = Enumerable.Range(i, KeysPerWrite).Select(static key => $$$"""{"KV": {"Verb": "set", "Key": "many/{{{key / 10_000}}}/{{{key % 10_000}}}", "Value": "dmFsdWU="}}""");
            await agent.PutAsync("txn", $"[{string.Join(',', writes)}]");
        }
    }

    /// <summary>Notes the number or numbers that a script results in.</summary>
    private async Task AddAsync(Person person, string what, string script)
    {
        _figures.TryAdd(what, []);
        _figures[what].AddRange(await person.Page.EvaluateFunctionAsync<double[]>($"async () => [await ({script})].flat()"));
    }
}
