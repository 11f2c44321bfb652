using RaftLog.Server.Security.Kerberos;

namespace RaftLog.Server.Tests.Security;

public sealed class KerberosNameRulesTests
{
    [Theory]
    [InlineData("DEFAULT", "anna@ACME.TEST", "anna")]
    [InlineData("DEFAULT", "billing/host.acme.test@ACME.TEST", "billing")]
    [InlineData("DEFAULT", "anna@OTHER.TEST", null)]
    [InlineData("DEFAULT", @"admin\/x@ACME.TEST", null)]
    [InlineData("DEFAULT", "a/b/c@ACME.TEST", null)]
    [InlineData(@"RULE:[1:$1@$0](.*@OTHER\.TEST)s/@.*//;DEFAULT", "anna@OTHER.TEST", "anna")]
    [InlineData(@"RULE:[1:$1@$0](.*@OTHER\.TEST)s/@.*//;DEFAULT", "anna@OTHER.TEST.EVIL", null)]
    [InlineData("RULE:[1:$1@$0];DEFAULT", "anna@ACME.TEST", null)]
    [InlineData("RULE:[2:$2-$1]/U", "billing/host@ACME.TEST", "HOST-BILLING")]
    [InlineData("RULE:[2:$1];RULE:[1:$1]/L", "Anna@ACME.TEST", "anna")]
    [InlineData(@"RULE:[1:$1]s/\./_/", "a.b.c@ACME.TEST", "a_b.c")]
    [InlineData(@"RULE:[1:$1]s/\./_/g/U", "a.b.c@ACME.TEST", "A_B_C")]
    [InlineData("RULE:[1:$1](App.*)s/App-(.*)/$1/g", "App-shop@ACME.TEST", "shop")]
    [InlineData("RULE:[1:$1]s/.*//", "anna@ACME.TEST", null)]
    public void The_first_rule_that_applies_gives_the_name(string rules, string principal, string? expected) =>
        Assert.Equal(expected, new KerberosNameRules(rules.Split(';')).NameOf(principal, "ACME.TEST"));

    [Theory]
    [InlineData("default", "is neither DEFAULT nor RULE")]
    [InlineData("RULE:[1:$1]x", "is neither DEFAULT nor RULE")]
    [InlineData("RULE:[1:$2]", "may use only $0 to $1")]
    [InlineData("RULE:[1:$1](*)", "is not a valid regular expression")]
    public void An_invalid_rule_is_explained(string rule, string expected) =>
        Assert.Contains(
            expected,
            Assert.Throws<FormatException>(() => new KerberosNameRules([rule])).Message,
            StringComparison.Ordinal
        );
}
