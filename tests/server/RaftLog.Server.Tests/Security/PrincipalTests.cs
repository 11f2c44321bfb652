using System.Security.Cryptography.X509Certificates;
using RaftLog.Server.Security.Tls;

namespace RaftLog.Server.Tests.Security;

/// <summary>Mapping a certificate's subject to a principal.</summary>
public sealed class PrincipalTests
{
    /// <summary>Each row has a subject and the result of Java's X500Principal.getName(), which Kafka uses.</summary>
    [Theory]
    [InlineData(
        "303a310b3009060355040613025553310d300b060355040a130441636d65310c300a060355040b1303656e67310e300c06035504031305616c696365",
        "CN=alice,OU=eng,O=Acme,C=US"
    )]
    [InlineData(
        "3081a931123010060a0992268993f22c64010113026a6431133011060a0992268993f22c6401191603636f6d31173015060a0992268993f22c64011916076578616d706c65310e300c060355040913055761792031310d300b060355040713044265726e310d300b060355040813044265726e31233021060355040a0c1a41636d65202b20536f6e73203d20227822203c793e3b20237a5c3112301006035504031309446f652c204a6f686e",
        """CN=Doe\, John,O=Acme \+ Sons \= \"x\" \<y\>\; \#z\\,ST=Bern,L=Bern,STREET=Way 1,DC=example,DC=com,UID=jd"""
    )]
    [InlineData(
        "3036310b30090603550405130231323111300f06035504030c08c385736520e4b8ad3114301206092a864886f70d01090116056140622e63",
        "1.2.840.113549.1.9.1=#16056140622e63,CN=Åse 中,2.5.4.5=#13023132"
    )]
    [InlineData(
        "3028310b3009060355040b0c0223783119301706035504031310206c65616420616e6420747261696c20",
        """CN=\ lead and trail\ ,OU=\#x"""
    )]
    public void A_subject_is_written_as_Kafka_writes_it(string encoded, string text) =>
        Assert.Equal(text, SubjectName.Of(new X500DistinguishedName(Convert.FromHexString(encoded))));

    /// <summary>Each row has a common name and Java 17's output for it.</summary>
    [Theory]
    [InlineData("team #1", @"team \#1")]
    [InlineData("#1#", @"\#1\#")]
    [InlineData("a,b+c=d<e>f;g\"h\\i", "a\\,b\\+c\\=d\\<e\\>f\\;g\\\"h\\\\i")]
    [InlineData("!$%&'()*-./:?@[]^_`{|}~", "!$%&'()*-./:?@[]^_`{|}~")]
    [InlineData("  a  b  ", @"\ \ a  b\ \ ")]
    [InlineData(" ", @"\ ")]
    [InlineData("\ra\rb\r", "\\\ra\rb\\\r")]
    [InlineData("a\tb\nc", "a\tb\nc")]
    [InlineData("a\0b", @"a\00b")]
    [InlineData("Zoë 中\u00a0", "Zoë 中\u00a0")]
    public void Special_characters_are_escaped_as_Java_does(string name, string text)
    {
        var subject = new X500DistinguishedNameBuilder();
        subject.AddCommonName(name);

        Assert.Equal("CN=" + text, SubjectName.Of(subject.Build()));
    }

    /// <summary>
    /// Each row has a common name with its ASN.1 string type, and Java 17's output. Java decodes every string type as
    /// UTF-8.
    /// </summary>
    [Theory]
    [InlineData("130741636d65202331", @"CN=Acme \#1")]
    [InlineData("16056123624063", @"CN=a\#b@c")]
    [InlineData("14094dfc6c6c6572202331", "CN=M\ufffdller \\#1")]
    [InlineData("14074dc3bc6c6c6572", "CN=Müller")]
    [InlineData("1e06006100230062", @"CN=\00a\00\#\00b")]
    [InlineData("1b03612362", @"CN=a\#b")]
    [InlineData("1a03612362", "CN=#1a03612362")]
    [InlineData("1c0c000000610000002300000062", "CN=#1c0c000000610000002300000062")]
    public void Every_string_type_is_decoded_as_in_Java(string value, string text)
    {
        var attribute = "0603550403" + value;
        var name = $"30{attribute.Length / 2:x2}{attribute}";
        foreach (var tag in (string[])["31", "30"])
            name = $"{tag}{name.Length / 2:x2}{name}";

        Assert.Equal(text, SubjectName.Of(new X500DistinguishedName(Convert.FromHexString(name))));
    }

    [Theory]
    [InlineData(null, "CN=alice,OU=eng", "CN=alice,OU=eng")]
    [InlineData("DEFAULT", "CN=alice", "CN=alice")]
    [InlineData("RULE:^CN=(.*?),OU=(.*?)$/$1@$2/", "CN=alice,OU=eng", "alice@eng")]
    [InlineData("RULE:CN=(.*?),.*/$1/U", "CN=alice,OU=eng", "ALICE")]
    [InlineData("RULE:CN=(.*?),.*/$1/L, DEFAULT", "CN=Alice", "CN=Alice")]
    [InlineData(@"RULE:CN=(a{1,3})\/b/$1\/c/,RULE:.*/other/", "CN=aa/b", "aa/c")]
    [InlineData("RULE:CN=b/b/,RULE:CN=a/a/", "CN=a", "a")]
    [InlineData("RULE:CN=b/b/", "CN=abc", null)]
    public void The_first_rule_that_matches_the_whole_subject_applies(string? rules, string subject, string? name) =>
        Assert.Equal(name, PrincipalRules.Parse(rules).NameOf(subject));

    /// <summary>Each name is what Kafka 4.3.1's SslPrincipalMapper gives.</summary>
    [Theory]
    [InlineData(@"RULE:^CN=(.*?),OU=(.*?)$/$1\.$2/", "billing.eng")]
    [InlineData("RULE:^CN=(?<n>[^,]+),OU=([^,]+)$/$1/", "billing")]
    [InlineData("RULE:^CN=([^,]+),OU=(?<unit>[^,]+)$/${unit}-$1/", "eng-billing")]
    [InlineData("RULE:^CN=([^,(]+),.*$/$10/", "billing0")]
    [InlineData(@"RULE:^CN=([\w-.]+)\W.*$/\$$1/", "$billing")]
    [InlineData("RULE:(?i)^cn=(?:x)?(.*),ou=.*$/$1/", "billing")]
    [InlineData("RULE:.*/x/", "xx")]
    public void Patterns_and_replacements_mean_what_they_mean_in_Java(string rules, string name) =>
        Assert.Equal(name, PrincipalRules.Parse(rules).NameOf("CN=billing,OU=eng"));

    [Theory]
    [InlineData(@"RULE:CN=(\w+)/$1/")]
    [InlineData(@"RULE:CN=([\w-]+)/$1/")]
    public void Predefined_classes_hold_ASCII_only(string rules) =>
        Assert.Null(PrincipalRules.Parse(rules).NameOf("CN=Zoë"));

    [Theory]
    [InlineData("CN=(.*)", "'CN=(.*)' begins with neither RULE: nor DEFAULT")]
    [InlineData("", "'' begins with neither RULE: nor DEFAULT")]
    [InlineData("RULE:a/b", "'RULE:a/b' is missing a slash; expected RULE:pattern/replacement/")]
    [InlineData("RULE:a/b/X", "expected a comma before 'X'")]
    [InlineData("RULE:(/b/", "'(' is not a valid regular expression: ")]
    [InlineData("RULE:[a-z&&[^,]]/b/", "'&&' in '[a-z&&[^,]]' is not supported")]
    [InlineData("RULE:[a-z-[b]]/b/", "'[' in '[a-z-[b]]' is not supported")]
    [InlineData("RULE:(?'n'a)/b/", "'(?' in '(?'n'a)' is not supported")]
    [InlineData("RULE:(a)/$2/", "'$2' in '$2' names no group")]
    [InlineData("RULE:(a)/$&/", "'$' in '$&' names no group")]
    public void Invalid_rules_are_reported(string rules, string why) =>
        Assert.StartsWith(
            why,
            Assert.Throws<FormatException>(() => PrincipalRules.Parse(rules)).Message,
            StringComparison.Ordinal
        );
}
