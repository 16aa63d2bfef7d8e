<?xml version="1.0" encoding="UTF-8"?>
<!-- A model-written sample. All firms are invented. -->
<gd:GoodsDeclaration xmlns:gd="urn:EEC:R:055:GoodsDeclaration:v1.2.0" xmlns:csdo="urn:EEC:M:SimpleDataObjects:v0.4.16" xmlns:casdo="urn:EEC:M:CA:SimpleDataObjects:v1.10.4" xmlns:cacdo="urn:EEC:M:CA:ComplexDataObjects:v1.10.4">
  <csdo:EDocCode>R.055</csdo:EDocCode>
  <csdo:EDocId>{file_id}</csdo:EDocId>
  <cacdo:CustomsDeclarationIdDetails>
    <csdo:CustomsOfficeCode>{office}</csdo:CustomsOfficeCode>
    <csdo:DocCreationDate>{date}</csdo:DocCreationDate>
    <casdo:CustomsDocumentId>{serial}</casdo:CustomsDocumentId>
  </cacdo:CustomsDeclarationIdDetails>
  <casdo:DeclarationKindCode>{kind}</casdo:DeclarationKindCode>
  <casdo:CustomsProcedureCode>{procedure}</casdo:CustomsProcedureCode>
  <cacdo:DeclarantDetails>
    <csdo:SubjectName>ТОО «Жібек Жолы Көтерме»</csdo:SubjectName>
  </cacdo:DeclarantDetails>
  <cacdo:GDGoodsShipmentDetails>
    <cacdo:DepartureCountryDetails><casdo:CACountryCode>{dispatch}</casdo:CACountryCode></cacdo:DepartureCountryDetails>
    <cacdo:DestinationCountryDetails><casdo:CACountryCode>{destination}</casdo:CACountryCode></cacdo:DestinationCountryDetails>
    <cacdo:GDConsignmentDetails>
      <cacdo:BorderTransportDetails>
        <cacdo:TransportMeansItemDetails><csdo:TransportMeansRegId>{plate}</csdo:TransportMeansRegId></cacdo:TransportMeansItemDetails>
      </cacdo:BorderTransportDetails>
    </cacdo:GDConsignmentDetails>
{items}  </cacdo:GDGoodsShipmentDetails>
</gd:GoodsDeclaration>
