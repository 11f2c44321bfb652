using RaftLog.Server.Observability;

namespace RaftLog.Server.Tests.SchemaRegistry;

public class RestApiTests : BrokerTest
{
    [Fact]
    public async Task Ids_are_shared_between_subjects_and_never_reused()
    {
        await Api.RegisterAsync("a", RecordOf("x", "y"), "id 1 v1");
        await Api.RegisterAsync("b%2Fc", " " + RecordOf("x", "y"), "id 1 v1");
        await Api.RegisterAsync("a", RecordOf("x"), "id 2 v2");
        await Api.RegisterAsync("a", RecordOf("x", "y"), "id 1 v1");
        await Api.ExpectAsync("GET /schemas/ids/1/subjects", "['a','b/c']");
        await Api.ExpectAsync("DELETE /subjects/a/versions/2?permanent=true", "error 40407");
        await Api.ExpectAsync("DELETE /subjects/a/versions/latest", "2");
        await Api.ExpectAsync("DELETE /subjects/a/versions/2", "error 40406");
        await Api.ExpectAsync("GET /subjects/a/versions/latest", "id 1 v1");
        await Api.RegisterAsync("a", RecordOf("x"), "id 2 v3");
        await Api.ExpectAsync("DELETE /subjects/a?permanent=true", "error 40405");
        await Api.ExpectAsync("DELETE /subjects/a", "[1,3]");
        await Api.ExpectAsync("DELETE /subjects/a", "error 40404");
        await Api.ExpectAsync("GET /subjects?deletedOnly=true", "['a']");
        Assert.Equal(RecordOf("x"), (await Registry.GetSchemaAsync(2, Cancel)).Text);
        await Api.ExpectAsync("DELETE /subjects/a?permanent=true", "[1,2,3]");
        await Api.ExpectAsync("GET /schemas/ids/2", "error 40403");

        await Broker.CrashAsync();
        await Broker.StartAgainAsync(Cancel);

        Assert.Equal(1, (await Registry.GetVersionAsync("b/c", ct: Cancel)).Id);
        await Api.RegisterAsync("a", RecordOf("z"), "id 3 v1");
    }

    [Fact]
    public async Task A_registration_returns_only_the_id_unless_the_client_accepts_more()
    {
        var strict = new Rest(Broker.SchemaRegistryUrl) { AcceptsUnknownProperties = false };

        var response = await strict.SendAsync("POST /subjects/a/versions", new { schema = RecordOf() });

        Assert.Equal(Quoted("{'id':1}"), response.GetRawText());
        await Api.RegisterAsync("a", RecordOf(), "id 1 v1");
    }

    [Fact]
    public async Task Errors_have_the_codes_that_clients_expect()
    {
        await Api.ExpectAsync("GET /subjects/a/versions", "error 40401");
        await Api.ExpectAsync("GET /associations/resources/-/a", "error 404");
        await Api.ExpectAsync("GET /metrics", "error 404");
        await Api.ExpectAsync("PUT /subjects", "error 405");
        await Api.RegisterAsync("a", RecordOf(), "id 1 v1");
        await Api.ExpectAsync("GET /subjects/a/versions/2", "error 40402");
        await Api.ExpectAsync("GET /subjects/a/versions/0", "error 42202");
        await Api.ExpectAsync("POST /subjects/a", "error 40403", new { schema = RecordOf("x") });
        await Api.ExpectAsync("POST /subjects/a", "error 400", new { schema = new { } });
        await Api.ExpectAsync(
            "POST /subjects/a/versions",
            "error 42210",
            new { schema = RecordOf(), ruleSet = new { domainRules = (object[])[new { name = "r" }] } }
        );
        await Api.ExpectAsync("GET /config/a", "error 40408");
        await Api.ExpectAsync("PUT /config", "error 42203", new { compatibility = "SOME" });
        await Api.ExpectAsync("PUT /mode", "error 42204", new { });
        await Api.RegisterAsync("a", "{", "error 42201");
        await Api.RegisterAsync("a", RecordOf().PadRight(2 << 20), "error 42201");
        await Api.RegisterAsync("a%0A", RecordOf(), "error 42208");
        await new Rest(Broker.SchemaRegistryUrl) { Headers = { ["Origin"] = "null" } }.RegisterAsync(
            "a",
            RecordOf(),
            "error 40301"
        );
        await new Rest(Broker.SchemaRegistryUrl) { Headers = { ["Host"] = "rebound.invalid" } }.ExpectAsync(
            "GET /subjects",
            "error 40301"
        );
    }

    [Fact]
    public async Task Each_level_checks_its_direction_and_its_versions()
    {
        await Api.SendAsync("PUT /config", new { compatibility = "NONE" });
        await Api.RegisterAsync("a", RecordOf("x"), "id 1 v1");
        await Api.RegisterAsync("a", RecordOf("y"), "id 2 v2");
        foreach (
            var (level, accepted) in new[]
            {
                ("NONE", "- y xy"),
                ("BACKWARD", "- y"),
                ("BACKWARD_TRANSITIVE", "-"),
                ("FORWARD", "y xy"),
                ("FORWARD_TRANSITIVE", "xy"),
                ("FULL", "y"),
                ("FULL_TRANSITIVE", ""),
            }
        )
        {
            await Api.ExpectAsync("PUT /config/a", $"{{'compatibility':'{level}'}}", new { compatibility = level });
            foreach (
                var (name, schema) in new[] { ("-", RecordOf()), ("y", RecordOf("y")), ("xy", RecordOf("x", "y")) }
            )
                await Api.ExpectAsync(
                    "POST /compatibility/subjects/a/versions",
                    accepted.Split(' ').Contains(name) ? "{'is_compatible':true}" : "{'is_compatible':false}",
                    new { schema }
                );
        }

        await Api.ExpectAsync("DELETE /config/a", "{'compatibilityLevel':'FULL_TRANSITIVE'}");
        await Api.ExpectAsync("GET /config/a?defaultToGlobal=true", "{'compatibilityLevel':'NONE'}");
    }

    [Theory]
    [InlineData("AVRO", "{'type':'fixed','name':'part','size':1}", "['null','part']")]
    [InlineData("JSON", "{'definitions':{'a':{}}}", "{'$id':'urn:whole','items':{'$ref':'part#/definitions/a'}}")]
    [InlineData("PROTOBUF", "message P {}", "import 'part'; message W { optional P p = 1; }")]
    public async Task A_referenced_version_cannot_be_deleted(string schemaType, string part, string whole)
    {
        var body = new
        {
            schemaType,
            schema = Quoted(whole),
            references = new[]
            {
                new
                {
                    name = "part",
                    subject = "p",
                    version = 1,
                },
            },
        };
        await Api.ExpectAsync("POST /subjects/w/versions", "error 42201", body);
        await Api.ExpectAsync("POST /subjects/p/versions", "id 1 v1", new { schemaType, schema = Quoted(part) });
        await Api.ExpectAsync("POST /subjects/w/versions", "id 2 v1", body);
        await Api.ExpectAsync("GET /subjects/p/versions/1/referencedby", "[2]");
        await Api.ExpectAsync("DELETE /subjects/p", "error 42206");
        await Api.ExpectAsync("DELETE /subjects/w", "[1]");
        await Api.ExpectAsync("DELETE /subjects/p", "[1]");
        await Api.ExpectAsync("DELETE /subjects/p?permanent=true", "error 42206");
    }

    [Fact]
    public async Task Only_import_mode_accepts_ids_and_it_overwrites_nothing()
    {
        var imported = new
        {
            schema = RecordOf(),
            id = 70,
            version = 4,
        };
        await Api.ExpectAsync("POST /subjects/a/versions", "error 42205", imported);
        await Api.ExpectAsync("PUT /mode", "{'mode':'IMPORT'}", new { mode = "IMPORT" });
        await Api.ExpectAsync("POST /subjects/a/versions", "id 70 v4", imported);
        await Api.ExpectAsync("POST /subjects/b/versions", "error 42205", imported with { schema = RecordOf("x") });
        await Api.ExpectAsync("POST /subjects/a/versions", "error 42205", imported with { id = 9 });
        await Api.SendAsync("PUT /mode", new { mode = "READONLY" });
        await Api.RegisterAsync("a", RecordOf(), "id 70 v4");
        await Api.RegisterAsync("b", RecordOf("x"), "error 42205");
        await Api.ExpectAsync("PUT /mode", "error 42205", new { mode = "IMPORT" });
        await Api.SendAsync("PUT /mode/b", new { mode = "READWRITE" });
        await Api.RegisterAsync("b", RecordOf("x"), "id 71 v1");
    }

    [Fact]
    public async Task Lookups_follow_normalization_metadata_and_aliases()
    {
        var reordered = new { schema = Quoted("{'type':'int','a':1,'b':2}") };
        await Api.ExpectAsync(
            "POST /subjects/a/versions",
            "id 1 v1",
            new
            {
                schema = Quoted("{'type':'int','b':2,'a':1}"),
                metadata = new { properties = new { owner = "shop" } },
            }
        );
        await Api.ExpectAsync("POST /subjects/a", "error 40403", reordered);
        await Api.ExpectAsync("POST /subjects/a?normalize=true", "id 1 v1", reordered);
        await Api.SendAsync("PUT /config/b", new { alias = "a" });
        await Api.ExpectAsync("GET /subjects/b/metadata?key=owner&value=shop", "id 1 v1");
    }

    [Fact]
    public async Task The_default_context_has_the_global_settings()
    {
        await Api.ExpectAsync("PUT /config/:.:", "{'compatibility':'FULL'}", new { compatibility = "FULL" });
        await Api.ExpectAsync("GET /config", "{'compatibilityLevel':'FULL'}");
        await Api.ExpectAsync("GET /mode/%3A.%3A", "{'mode':'READWRITE'}");
        await Api.ExpectAsync("DELETE /subjects/:.:", "error 42208");
    }

    [Fact]
    public Task The_version_is_the_brokers() =>
        Api.ExpectAsync(
            "GET /v1/metadata/version",
            $"{{'version':'{BuildIdentity.Version}','commitId':'{BuildIdentity.Commit}'}}"
        );

    [Fact]
    public Task A_registration_with_metadata_returns_the_version() =>
        new Rest(Broker.SchemaRegistryUrl) { AcceptsUnknownProperties = false }.ExpectAsync(
            "POST /subjects/a/versions",
            "id 1 v1",
            new { schema = RecordOf(), metadata = new { properties = new { owner = "shop" } } }
        );
}
