using Praetor.Core.Filtering;

namespace Praetor.Tests.Filtering;

public sealed class TagSelectionTests
{
    [Theory]
    [InlineData("", "", true)]
    [InlineData("a", "", false)]
    [InlineData("!a", "", true)]
    [InlineData("a !b", "A c", true)]
    [InlineData("a !b", "a B", false)]
    [InlineData("a !a", "a", false)]
    [InlineData("a a a a a a a a a A", "a", true)]
    [InlineData("a b c d e f g h i !j", "I h g f e d c b a k", true)]
    [InlineData("a b c d e f g h i !j", "a b c d e f g h i J", false)]
    [InlineData("a b c d e f g h i", "a b c d e f g h H", false)]
    public void Few_and_many_tags_select_by_the_same_rules(string wanted, string tags, bool isSelected)
    {
        TagSelection selection = TagSelection.WithNegations(wanted.Split(' ', StringSplitOptions.RemoveEmptyEntries));

        Assert.Equal(isSelected, selection.Matches(tags.Length == 0 ? null : tags.Split(' ')));
    }

    [Fact]
    public void Outside_prepared_queries_an_exclamation_mark_is_part_of_the_tag()
    {
        var selection = new TagSelection(["!a"]);

        Assert.Equal((true, false), (selection.Matches(["!a"]), selection.Matches(["b"])));
    }
}
