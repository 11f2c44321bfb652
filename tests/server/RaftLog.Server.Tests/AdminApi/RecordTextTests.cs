using System.Text;
using RaftLog.Admin.Text;

namespace RaftLog.Server.Tests.AdminApi;

/// <summary>The text form, the search and the field filter that the console and the CLI share.</summary>
public sealed class RecordTextTests
{
    private const string Order =
        """{"id":9007199254740993,"customer":{"name":"M\u00FCller"},"items":[{"n":1},{"n":12.50}],"a.b":true,"note":null}""";

    [Theory]
    [InlineData("""{"a":"M\u00FCller \u0026 O\u0027Brien \/"}""", """{"a":"Müller & O'Brien /"}""")]
    [InlineData("""["\u0022\u005C\"\\u0041\n"]""", """["\"\\\"\\u0041\n"]""")]
    [InlineData("""["\uD83D\uDE00 \uD83D \u202e \u0001"]""", """["😀 \uD83D \u202e \u0001"]""")]
    [InlineData("""{"cut":"\u7530\u4e""", """{"cut":"田\u4e""")]
    [InlineData("""{"cut":"\""", """{"cut":"\""")]
    [InlineData(@"C:\u00FC", @"C:\u00FC")]
    public void Only_the_optional_escapes_of_JSON_are_resolved(string stored, string shown) =>
        Assert.Equal(shown, RecordText.Of(stored));

    [Theory]
    [InlineData("""{"name":"J\u00F6rg M\u00FCller"}""", "müller", true)]
    [InlineData("""{"name":"Müller"}""", @"M\u00fcller", true)]
    [InlineData("Иван", "иван", true)]
    [InlineData("""{"id":"P-7","n":1}""", "\"id\": \"P-7\",\n  \"n\": 1", true)]
    [InlineData("""{"id" : "P-7"}""", "\"id\":\"P-7\"", true)]
    [InlineData("""{"text":"say \u0022hi\u0022"}""", "say \"hi\"", true)]
    [InlineData("""{"path":"C:\\new"}""", @"C:\new", true)]
    [InlineData("""{"name":"Sean OBrien"}""", "SeanOBrien", false)]
    [InlineData("""{"name":"Sean"}""", "\\", false)]
    [InlineData("a,b", "a, b", false)]
    public void A_search_finds_the_text_that_the_console_shows(string stored, string text, bool isFound) =>
        Assert.Equal(isFound, new TextSearch(text).IsIn(Encoding.UTF8.GetBytes(stored)));

    [Theory]
    [InlineData("customer.name=Müller", true)]
    [InlineData("customer.name == \"Müller\"", true)]
    [InlineData("customer.name=müller", false)]
    [InlineData("customer.name!=Meier", true)]
    [InlineData("customer.age!=3", false)]
    [InlineData("customer=Müller", false)]
    [InlineData("id=9007199254740993", true)]
    [InlineData("id=9007199254740992", false)]
    [InlineData("id>x", false)]
    [InlineData("items.n=12.5", true)]
    [InlineData("items.n>9", true)]
    [InlineData("items.0.n>9", false)]
    [InlineData("items.n<1", false)]
    [InlineData("a.b=true", true)]
    [InlineData("note=null", true)]
    [InlineData("note!=null", false)]
    [InlineData("customer!=null", true)]
    public void A_field_filter_compares_the_field(string condition, bool matches) =>
        Assert.Equal(matches, FieldFilter.Parse(condition).Matches(Encoding.UTF8.GetBytes(Order)));

    [Theory]
    [InlineData("7", "a>100", false)]
    [InlineData("1200", "a>100", true)]
    [InlineData("12.50", "a<=12.5", true)]
    [InlineData("7,5", "a>100", false)]
    [InlineData("", "a<100", false)]
    [InlineData("007", "a=7", false)]
    [InlineData("7", "a>\"100\"", true)]
    [InlineData("2026-03-01", "a>2026-01", true)]
    public void A_range_of_numbers_compares_a_string_by_its_value(string field, string condition, bool matches) =>
        Assert.Equal(matches, FieldFilter.Parse(condition).Matches(Encoding.UTF8.GetBytes($$"""{"a":"{{field}}"}""")));

    [Theory]
    [InlineData("")]
    [InlineData("a=1")]
    [InlineData("""{"a":""")]
    [InlineData("""{"a":"\uD83D"}""")]
    public void A_value_that_is_no_valid_JSON_meets_no_condition(string value) =>
        Assert.False(FieldFilter.Parse("a!=1").Matches(Encoding.UTF8.GetBytes(value)));

    [Theory]
    [InlineData("name")]
    [InlineData("=x")]
    [InlineData(" =x")]
    [InlineData("a!b")]
    [InlineData("id<>1")]
    [InlineData("id=>1")]
    [InlineData("id='1'")]
    [InlineData("$.id=1")]
    [InlineData(".id=1")]
    [InlineData("tags[0]=x")]
    [InlineData("id=1 AND price>3")]
    [InlineData("city=\"Bonn\" && ok=true")]
    public void A_malformed_condition_is_rejected(string condition) =>
        Assert.Throws<FormatException>(() => FieldFilter.Parse(condition));

    [Theory]
    [InlineData("a=Tom and Jerry", "Tom and Jerry")]
    [InlineData("a=<b>", "<b>")]
    [InlineData("a=O'Neill", "O'Neill")]
    [InlineData("a=\"'1'\"", "'1'")]
    [InlineData("a=\"x=1 or y=2\"", "x=1 or y=2")]
    public void A_value_may_resemble_an_expression(string condition, string field) =>
        Assert.True(FieldFilter.Parse(condition).Matches(Encoding.UTF8.GetBytes($$"""{"a":"{{field}}"}""")));
}
