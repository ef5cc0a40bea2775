using System.Collections.Concurrent;
using System.Diagnostics;
using Deque.AxeCore.Commons;
using PuppeteerSharp;

namespace Praetor.Tests.Browser;

/// <summary>Somebody in front of one tab: finds things by what they are called, sees text, presses keys.</summary>
public sealed class Person
{
    /// <summary>Finds what is visible, in the topmost dialog if there is one, and nothing on a page that is being left. The exact name wins over its beginning.</summary>
    private const string Finder = """
        (kind, name) => {
          const kinds = { button: 'button, a, summary, label.button, [role=option]', field: 'input, textarea, select' };
          const nameOf = e => (e.getAttribute('aria-label') ?? ((kind === 'field' ? e.labels?.[0]?.textContent || e.placeholder : e.textContent) || e.title)).replace(/\s+/g, ' ').trim();
          const top = [...document.querySelectorAll('dialog[open]')].at(-1) ?? document;
          const all = [...top.querySelectorAll(kinds[kind])].filter(e => !e.disabled && !e.closest('main[aria-busy=true]') && e.checkVisibility({ visibilityProperty: true }));
          return all.find(e => nameOf(e) === name) ?? all.find(e => nameOf(e).startsWith(name)) ?? null;
        }
        """;

    /// <summary>Clicks what a person would hit there. Finding and clicking are one step, because pages draw themselves anew at any time.</summary>
    private const string Clicker = $$"""
        name => {
          const found = ({{Finder}})('button', name);
          found?.scrollIntoView({ block: 'nearest', inline: 'nearest' });
          const box = found?.getBoundingClientRect();
          const hit = box && document.elementFromPoint(box.x + box.width / 2, box.y + box.height / 2);
          if (!hit || !(found.contains(hit) || hit.contains(found))) return false;
          found.focus();
          found.click();
          return true;
        }
        """;

    private const string Examine = """
        async () => (await axe.run(document, { resultTypes: ['violations'] })).violations
          .map(found => `${found.id}: ${found.nodes.slice(0, 3).map(node => node.html.slice(0, 160)).join(' ')}`)
        """;

    private static readonly string[] s_forbidden = ["/internal/ui/nodes", "/internal/ui/catalog-overview"];

    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(60);

    private readonly IBrowserContext _profile;
    private readonly ConcurrentQueue<string> _troubles;
    private readonly Uri _address;

    private Person(IBrowserContext profile, IPage page, Uri address, ConcurrentQueue<string> troubles)
    {
        (_profile, Page, _address, _troubles) = (profile, page, address, troubles);
        page.Console += (_, e) =>
        {
            // The browser itself reports each answer that is no success; pages show them.
            if (e.Message.Type is ConsoleType.Error or ConsoleType.Warning && !e.Message.Text.StartsWith("Failed to load resource", StringComparison.Ordinal))
                troubles.Enqueue($"{page.Url}: {e.Message.Text}");
        };
        page.PageError += (_, e) => troubles.Enqueue($"{page.Url}: {e.Message}");
        page.Request += (_, e) =>
        {
            if (e.Request.Url.StartsWith("http", StringComparison.Ordinal) && !e.Request.Url.StartsWith(address.GetLeftPart(UriPartial.Authority), StringComparison.Ordinal))
                troubles.Enqueue($"{page.Url} asked {e.Request.Url}");
            // They grow with the whole cluster (ui 1.2).
            if (Array.Exists(s_forbidden, e.Request.Url.Contains) || e.Request.Url.EndsWith("/kv/?recurse", StringComparison.Ordinal))
                troubles.Enqueue($"{page.Url} asked for everything: {e.Request.Url}");
        };
    }

    public IPage Page { get; }

    /// <summary>What went wrong behind the pages, in all tabs of this person.</summary>
    public IEnumerable<string> Troubles => _troubles;

    internal static async Task<Person> EnterAsync(IBrowserContext profile, Uri address)
    {
        var person = new Person(profile, await profile.NewPageAsync(), address, new ConcurrentQueue<string>());
        await person.ResizeAsync(1280, 760);
        return person;
    }

    /// <summary>The same person in another tab.</summary>
    public async Task<Person> NewTabAsync() => new(_profile, await _profile.NewPageAsync(), _address, _troubles);

    public Task ResizeAsync(int width, int height) => Page.SetViewportAsync(new ViewPortOptions { Width = width, Height = height });

    public Task PreferAsync(MediaFeature feature, string value) => Page.EmulateMediaFeaturesAsync([new MediaFeatureValue { MediaFeature = feature, Value = value }]);

    /// <summary>Loads a page below the address of the UI.</summary>
    public Task OpenAsync(string path) => Page.GoToAsync(new Uri(_address, path).AbsoluteUri, WaitUntilNavigation.DOMContentLoaded);

    /// <summary>Goes to a page as its links do, without loading the UI again.</summary>
    public Task GoAsync(string path) => Page.EvaluateFunctionAsync("path => { history.pushState(null, '', new URL(path, document.baseURI)); dispatchEvent(new PopStateEvent('popstate')); }", path);

    /// <summary>Goes to a page, and waits until it has read all that it shows.</summary>
    public async Task ShowAsync(string path)
    {
        await GoAsync(path);
        await WaitAsync(() => Page.EvaluateFunctionAsync<bool>("() => !!document.querySelector('main h1') && !document.querySelector('[aria-busy=true]')"), path);
    }

    public Task ClickAsync(string name) => WaitAsync(() => Page.EvaluateFunctionAsync<bool>(Clicker, name), $"button \"{name}\"");

    /// <summary>Replaces the text of a field.</summary>
    public async Task FillAsync(string name, string text)
    {
        await WaitAsync(() => Page.EvaluateFunctionAsync<bool>($"name => {{ const field = ({Finder})('field', name); field?.focus(); field?.select(); return !!field; }}", name), $"field \"{name}\"");
        await Page.Keyboard.SendCharacterAsync(text);
    }

    /// <summary>Chooses an option of a list by its value.</summary>
    public Task ChooseAsync(string name, string value) => WaitAsync(() => Page.EvaluateFunctionAsync<bool>($$"""
        (name, value) => {
          const list = ({{Finder}})('field', name);
          if (![...list?.options ?? []].some(option => option.value === value)) return false;
          list.value = value;
          return list.dispatchEvent(new Event('change'));
        }
        """, name, value), $"option \"{value}\"");

    public async Task SignInAsync(string secret)
    {
        await ClickAsync("Sign in");
        await FillAsync("Token", secret);
        await PressAsync("Enter");
    }

    /// <summary>Waits for texts that stand side by side, such as the cells of a row; one blank separates them.</summary>
    public Task SeeRowAsync(string text) => WaitAsync(() => Page.EvaluateFunctionAsync<bool>("text => document.body.innerText.replace(/\\s+/g, ' ').includes(text)", text), $"row \"{text}\"");

    /// <summary>The text of an element, as soon as it is there.</summary>
    public async Task<string> ReadAsync(string selector)
    {
        string? text = null;
        await WaitAsync(async () => (text = await Page.EvaluateFunctionAsync<string?>("selector => document.querySelector(selector)?.textContent", selector)) is not null, selector);
        return text!;
    }

    /// <summary>Clicks a button, and returns the file that the page gives to the browser.</summary>
    public async Task<byte[]> DownloadAsync(string name)
    {
        await Page.EvaluateExpressionAsync("{ const make = URL.createObjectURL; window.given = null; URL.createObjectURL = file => make(window.given = file); }");
        await ClickAsync(name);
        await WaitAsync(() => Page.EvaluateExpressionAsync<bool>("!!window.given"), "file");
        return Convert.FromBase64String(await Page.EvaluateFunctionAsync<string>("async () => btoa(String.fromCharCode(...new Uint8Array(await given.arrayBuffer())))"));
    }

    /// <summary>Presses keys together: the last one while the others are held.</summary>
    public async Task PressAsync(params string[] keys)
    {
        foreach (string held in keys[..^1])
            await Page.Keyboard.DownAsync(held);
        await Page.Keyboard.PressAsync(keys[^1]);
        foreach (string held in keys[..^1])
            await Page.Keyboard.UpAsync(held);
    }

    public Task SeeAsync(string text) => WaitAsync(async () => (await TextAsync()).Contains(text, StringComparison.Ordinal), $"sight of \"{text}\"");

    public Task SeeNoLongerAsync(string text) => WaitAsync(async () => !(await TextAsync()).Contains(text, StringComparison.Ordinal), $"end of \"{text}\"");

    /// <summary>Waits until the page has a heading.</summary>
    public Task SeeHeadingAsync(string text) => WaitAsync(async () => await HeadingAsync() == text, $"heading \"{text}\"");

    public Task<string> TextAsync() => Page.EvaluateExpressionAsync<string>("document.body.innerText");

    public Task<string> HeadingAsync() => Page.EvaluateExpressionAsync<string>("(document.querySelector('h1')?.textContent ?? '').replace(/\\s+/g, ' ').trim()");

    /// <summary>What axe-core finds wrong with the page as it is.</summary>
    public async Task<string[]> FindingsAsync()
    {
        if (await Page.EvaluateExpressionAsync<bool>("!window.axe"))
            await Page.EvaluateExpressionAsync(new BundledAxeScriptProvider().GetScript());
        return await Page.EvaluateFunctionAsync<string[]>(Examine);
    }

    /// <summary>Asserts that axe-core finds nothing in either theme, and that a telephone is wide enough for the page.</summary>
    public async Task AssertAccessibleAsync()
    {
        foreach (string theme in new[] { "dark", "light" })
        {
            await PreferAsync(MediaFeature.PrefersColorScheme, theme);
            Assert.Empty(await FindingsAsync());
        }

        (int width, int height) = (Page.Viewport.Width, Page.Viewport.Height);
        await ResizeAsync(320, 640);
        Assert.Equal(0, await Page.EvaluateExpressionAsync<int>("main.scrollWidth - main.clientWidth"));
        await ResizeAsync(width, height);
    }

    public async Task<IElementHandle> FindAsync(string kind, string name)
    {
        IElementHandle? found = null;
        await WaitAsync(async () => (found = await Page.EvaluateFunctionHandleAsync(Finder, kind, name) as IElementHandle) is not null, $"{kind} \"{name}\"");
        return found!;
    }

    /// <summary>Looks again until it is so. A page that is just being replaced counts as no.</summary>
    public async Task WaitAsync(Func<Task<bool>> condition, string what)
    {
        // Browsers draw only what can be seen.
        await Page.BringToFrontAsync();
        long begun = Stopwatch.GetTimestamp();
        while (Stopwatch.GetElapsedTime(begun) < s_patience)
        {
            try
            {
                if (await condition())
                    return;
            }
            catch (PuppeteerException)
            {
                // Between two documents.
            }

            await Task.Delay(30);
        }

        Assert.Fail($"no {what} at {Page.Url}:\n{await TextAsync()}\n{string.Join('\n', Troubles)}");
    }
}
