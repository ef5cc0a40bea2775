using Praetor.Core.Filtering;
using Praetor.Core.Mesh.Fields;

namespace Praetor.Tests.Filtering;

/// <summary>The selectors that follow from an <see cref="ObjectFields{T}"/>.</summary>
public sealed class FieldSelectorsTests
{
    private static readonly ObjectFields<Part> s_part = new(new FieldTable([])
        .Add("Name", FieldTypes.Text, static p => ((Part)p).Name, NeverSet)
        .Add("Port", FieldTypes.Number, static p => ((Part)p).Port, NeverSet));

    private static readonly SelectorSchema<Whole> s_selectors = new ObjectFields<Whole>(new FieldTable([])
        .Add("Given", s_part, static w => ((Whole)w).Given, NeverSet)
        .Add("Absent", s_part, static w => ((Whole)w).Absent, NeverSet)
        .Add("List", new ListType<Part>(s_part!), static w => ((Whole)w).List, NeverSet)
        .Add("Map", new MapType<Part>(s_part!), static w => ((Whole)w).Map, NeverSet)
        .Add("Tags", new ListType<string>(FieldTypes.Text), static w => ((Whole)w).Tags, NeverSet))
        .CreateSelectors<Whole>()
        .Int("Added", static w => w.Tags!.Count);

    private static readonly Whole s_whole = new()
    {
        Given = new Part { Name = "a", Port = 1 },
        List = (Part[])[new Part { Name = "b" }, new Part { Name = "c" }],
        Map = new Dictionary<string, Part> { ["k"] = new Part { Port = 4 } },
        Tags = ["t"],
    };

    [Theory]
    [InlineData("Given.Name == a and Given.Port == 1", true)]
    [InlineData("Given.Port == 2", false)]
    [InlineData("Absent.Port == 0", true)]
    [InlineData("List.Name == c", true)]
    [InlineData("List.Name == a", false)]
    [InlineData("Map.k.Port == 4", true)]
    [InlineData("Map.k.Port == 5", false)]
    [InlineData("t in Tags and Added == 1", true)]
    public void Filters_reach_the_fields_of_objects_in_fields_lists_and_maps(string expression, bool matches)
    {
        Assert.True(Filter.TryCompile(expression, s_selectors, out Filter<Whole>? filter, out _));
        Assert.Equal(matches, filter.Matches(s_whole));
    }

    [Fact]
    public void An_unknown_field_of_a_part_is_refused_with_its_whole_selector()
    {
        Assert.False(Filter.TryCompile("Map.k.Foo == 1", s_selectors, out _, out FilterRefusal? refusal));
        Assert.Equal("Selector \"Map.k.Foo\" is not valid", refusal.Detail);
    }

    private static void NeverSet<T>(object owner, T value) => Assert.Fail("a filter only reads");

    private sealed class Part
    {
        public string Name { get; set; } = "";

        public long Port { get; set; }
    }

    private sealed class Whole
    {
        public Part? Given { get; set; }

        public Part? Absent { get; set; }

        public IReadOnlyList<Part>? List { get; set; }

        public IReadOnlyDictionary<string, Part>? Map { get; set; }

        public IReadOnlyList<string>? Tags { get; set; }
    }
}
