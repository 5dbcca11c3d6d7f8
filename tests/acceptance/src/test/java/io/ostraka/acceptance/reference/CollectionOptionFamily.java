package io.ostraka.acceptance.reference;

import java.util.List;
import java.util.Optional;
import org.bson.BsonDocument;

/** A create, then collMod or a second create, followed by the listings. */
final class CollectionOptionFamily implements Family {
    private static final String COMMON =
            "validator:{a:1} validator:{} validator:{$nope:1} validationLevel:'moderate' validationLevel:'x' validationAction:'warn'"
                    + " changeStreamPreAndPostImages:{enabled:true} changeStreamPreAndPostImages:{enabled:false} expireAfterSeconds:60";

    @Override
    public int weight() {
        return 8;
    }

    @Override
    public Case generate(Draw random, Draw shared) {
        String kind = random.maybe(
                65,
                random.word(
                                "capped:true,size:1000 capped:true,size:8192.0,max:5 capped:true,size:5000,max:0 capped:true,size:5000,max:-1 capped:true capped:false"
                                        + " viewOn:'source' viewOn:'source',pipeline:[{$limit:1}] clusteredIndex:{key:{_id:1},unique:true} clusteredIndex:{key:{_id:1},unique:false} clusteredIndex:false timeseries:{timeField:'t'}"
                                        + " timeseries:{timeField:'t',metaField:'m',granularity:'minutes'} timeseries:{timeField:'t',bucketMaxSpanSeconds:100,bucketRoundingSeconds:100.0} timeseries:{timeField:'t',bucketMaxSpanSeconds:0,bucketRoundingSeconds:0}")
                        + ",");
        // MongoDB 8.0.23 can abort when collMod sets these on a collection that is not capped.
        String bounds = kind.startsWith("capped:true") ? " cappedSize:9000 cappedMax:7 cappedMax:0" : "";
        BsonDocument second = random.percent(25)
                ? create(random, kind)
                : Draw.document(
                        "{collMod: '@coll', %s}",
                        random.maybe(
                                95,
                                random.word(
                                        COMMON + bounds
                                                + " expireAfterSeconds:'off' timeseries:{granularity:'hours'} timeseries:{granularity:'seconds'} viewOn:'other',pipeline:[] pipeline:[] viewOn:'other'")));
        return Case.of(
                        List.of(),
                        create(random, kind),
                        second,
                        Draw.document(
                                "{listCollections: 1, filter: {name: '@coll'}, nameOnly: %s}", random.percent(10)),
                        Draw.document("{listIndexes: '@coll'}"))
                .with(Case.Trait.FRESH, Case.Trait.UNORDERED);
    }

    private static BsonDocument create(Draw random, String kind) {
        return Draw.document(
                "{create: '@coll', %s %s}",
                kind,
                random.maybe(
                        55,
                        random.word(
                                COMMON
                                        + " collation:{locale:'de'} collation:{locale:'simple'} collation:{} idIndex:{key:{a:1},name:'a'}")));
    }

    @Override
    public BsonDocument observe(Server server, BsonDocument command) {
        return DdlReplies.observe(server, command);
    }

    @Override
    public boolean shrinks(String field) {
        return false;
    }

    @Override
    public Optional<String> intentional(Difference difference) {
        String mongodb = difference.mongodb().messages().toString();
        String ostraka = difference.ostraka().messages().toString();
        boolean validator = mongodb.contains("'timeseries' is not allowed with 'validat")
                || mongodb.contains("time-series collection: validat");
        if (validator) {
            return Optional.of("Time series");
        }
        boolean ignoredByMongodb = ostraka.contains("option not supported on a view: '");
        return Optional.of("Options that cannot take effect").filter(_ -> ignoredByMongodb);
    }
}
