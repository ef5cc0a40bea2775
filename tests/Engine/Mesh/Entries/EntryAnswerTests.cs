using Praetor.Core.Mesh.Fields;

namespace Praetor.Tests.Mesh.Entries;

/// <summary>What clients read back (mesh 3.1, 4).</summary>
public class EntryAnswerTests
{
    public static TheoryData<string> Documents => EntryDocuments.All;

    [Theory]
    [MemberData(nameof(Documents))]
    public void All_fields_are_read_back_in_their_order(string document) => Assert.Equal(document, EntryTexts.Stored(document));

    [Theory]
    [MemberData(nameof(Documents))]
    public void Files_can_write_all_names_with_underscores(string document) => Assert.Equal(document, EntryTexts.Stored(EntryTexts.Underscored(document), DocumentSource.File));

    [Fact]
    public void Fields_of_a_newer_release_are_left_out_of_stored_entries() => Assert.Equal(
        """{"Kind":"terminating-gateway","Name":"out","Services":[{"Name":"db"}]}""",
        EntryTexts.Stored("""{"Kind":"terminating-gateway","Name":"out","New":1,"Services":[{"Name":"db","Newer":{}}]}""", DocumentSource.State));

    [Theory]
    [MemberData(nameof(Documents))]
    public void A_stored_document_is_read_without_a_change(string document)
    {
        string stored = EntryTexts.Stored(document);
        Assert.Equal(stored, EntryTexts.Stored(stored, DocumentSource.State));
    }
}
