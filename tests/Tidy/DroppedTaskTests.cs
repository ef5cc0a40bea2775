using System.Reflection;
using System.Reflection.Emit;
using System.Runtime.CompilerServices;
using Praetor.Core.Background;

namespace Praetor.Tests.Tidy;

/// <summary>The failure of a task that no caller awaits is silent. These rules read the compiled code.</summary>
public class DroppedTaskTests
{
    private const BindingFlags Declared =
        BindingFlags.DeclaredOnly | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.Instance | BindingFlags.Static;

    private static readonly Lazy<TaskUse[]> s_product = new(() =>
        [.. UsesIn(RoomOrder.Assemblies.SelectMany(name => Assembly.Load(name).GetTypes()))]);

    /// <summary>Fields whose task is awaited while it matters, or handles all its exceptions.</summary>
    private static readonly string[] s_awaited =
    [
        "AgentProxies._draining", "Expectation._answer", "FeatureLevelDuty._raising", "HistoryDuty._starting",
        "HeldLock.<Lost>k__BackingField", "HistoryDuty._setting", "Http1Body._filling", "Http1Call._sending", "Http1Output._interim",
        "KeyCache._fetching", "KeyStream._receiving", "MemoryGuard._collection", "OsServiceProbe._asking",
        "InboundStream._next", "Slot.Reading", "SocketHandover._next", "StateCallers._compiling",
        "Sampler.Settled", "UdpLoop._begun", "Upload._copying", "Upload._reported",
        "ChildRestart._restoring", "Runs.Last",
        "AbandonedRestores._abort", "ConsulChild._exit", "InertAgent._comparing", "MovingHost._checking", "SwitchRun._action",
    ];

    [Fact]
    public void No_task_is_dropped_without_an_owner()
    {
        string[] dropped = [.. s_product.Value.Where(use => use.Field is null).Select(use => use.Place)];
        Assert.True(dropped.Length == 0, $"Dropped tasks:\n{string.Join('\n', dropped)}");
    }

    /// <summary>A loop that is only awaited at the stop fails as silently as a dropped one.</summary>
    [Fact]
    public void A_task_in_a_field_is_a_loop_of_its_part_or_known_to_be_awaited()
    {
        string[] stored = [.. s_product.Value.Select(use => use.Field).OfType<string>().Distinct().Except(s_awaited)];
        Assert.True(stored.Length == 0, $"Tasks in fields:\n{string.Join('\n', stored)}");
    }

    [Fact]
    public void Dropped_and_stored_tasks_are_found() => Assert.Equal(
        [new TaskUse("Sample.Start > Delay", null), new TaskUse("Sample.Start > Run", "Sample.Running")], UsesIn([typeof(Sample)]));

    private static IEnumerable<TaskUse> UsesIn(IEnumerable<Type> types) =>
        from type in types
        where type != typeof(Duties)
        from method in type.GetMethods(Declared).Concat<MethodBase>(type.GetConstructors(Declared))
        from use in UsesIn(type, method)
        select use;

    private static List<TaskUse> UsesIn(Type type, MethodBase method)
    {
        var uses = new List<TaskUse>();
        Type[] arguments = method.IsGenericMethod ? method.GetGenericArguments() : [];
        MemberInfo Member(int token) => type.Module.ResolveMember(token, type.GetGenericArguments(), arguments)!;
        (OpCode Code, int Token)[] code = [.. CompiledUses.Instructions(method.GetMethodBody()?.GetILAsByteArray() ?? [])];
        for (int i = 1; i < code.Length; i++)
        {
            bool isDropped = code[i].Code == OpCodes.Pop, isStored = code[i].Code == OpCodes.Stfld;
            // In "x ??= Call()" the result is copied to a local first.
            int call = isStored && i > 2 && code[i - 2].Code == OpCodes.Dup ? i - 3 : i - 1;
            bool isCall = code[call].Code == OpCodes.Call || code[call].Code == OpCodes.Callvirt;
            if (!isCall || Member(code[call].Token) is not MethodInfo called || !StartsUnwatchedTask(called))
                continue;
            string place = $"{(IsGenerated(type) ? type.DeclaringType ?? type : type).Name}.{method.Name} > {called.Name}";
            bool isSetter =
                code[i].Code.FlowControl == FlowControl.Call && Member(code[i].Token).Name.StartsWith("set_", StringComparison.Ordinal);
            if (isDropped)
                uses.Add(new TaskUse(place, null));
            else if ((isStored || isSetter) && Member(code[i].Token) is { DeclaringType: { } owner } field && HasOwnFields(owner))
                uses.Add(new TaskUse(place, $"{owner.Name}.{field.Name.Replace("set_", "", StringComparison.Ordinal)}"));
        }

        return uses;
    }

    /// <summary>The locals of async methods and lambdas are fields of generated types. Collections are not followed.</summary>
    private static bool HasOwnFields(Type type) => !IsGenerated(type) && type.Namespace!.StartsWith("Praetor", StringComparison.Ordinal);

    private static bool IsGenerated(Type type) => type.IsDefined(typeof(CompilerGeneratedAttribute));

    private static bool StartsUnwatchedTask(MethodInfo called) =>
        (called.ReturnType.IsAssignableTo(typeof(Task)) || called.ReturnType.Name.StartsWith(nameof(ValueTask), StringComparison.Ordinal))
        && !called.IsSpecialName && called.Name is not ("FromResult" or "GetResult" or "Dequeue")
        && called.DeclaringType != typeof(Duties)
        && called.DeclaringType != typeof(CancellationTokenSource);

    /// <summary>A call whose task is dropped, or stored in a field.</summary>
    private sealed record TaskUse(string Place, string? Field);

    private sealed class Sample
    {
        public Task? Running { get; set; }

        public void Start()
        {
            _ = Task.Delay(0);
            Duties.OfProcess.Track("sample", Task.Delay(0));
            Running = Task.Run(() => { });
        }
    }
}
